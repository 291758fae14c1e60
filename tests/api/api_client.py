"""A client of the HTTP API that holds every answer against the node's OpenAPI description."""
import dataclasses
import http.client
import json
import re
import ssl
import urllib.parse
from typing import Any, Iterator, Mapping, Optional

import jsonschema  # type: ignore[import]

from support.checks import must

Query = Mapping[str, Any]


@dataclasses.dataclass
class Answer:
    status: int
    headers: http.client.HTTPMessage
    body: bytes

    def json(self) -> Any:
        return json.loads(self.body)


class Description:
    """The OpenAPI description, as a judge of answers."""

    def __init__(self, whole: dict[str, Any]) -> None:
        self.whole = whole
        self.resolver = jsonschema.RefResolver("", whole)

    def resolved(self, part: dict[str, Any]) -> dict[str, Any]:
        return self.resolver.resolve(part["$ref"])[1] if "$ref" in part else part

    def operation(self, method: str, path: str) -> Optional[dict[str, Any]]:
        for pattern in sorted(self.whole["paths"], key=lambda each: each.count("{")):
            found = self.whole["paths"][pattern].get(method.lower())
            if found and re.fullmatch(re.sub(r"{\w+}", "[^/]+", pattern), path):
                return found
        return None

    def check_value(self, what: str, value: Any, schema: dict[str, Any]) -> None:
        errors = jsonschema.Draft202012Validator(schema, resolver=self.resolver).iter_errors(value)
        error = jsonschema.exceptions.best_match(errors)
        must(f"{what} is as described", error is None, error and f"{list(error.absolute_path)}: {error.message[:500]}")

    def check(self, method: str, link: str, answer: Answer) -> None:
        what = f"the answer {answer.status} to {method} {link[:200]}"
        operation = self.operation(method, link.partition("?")[0])
        responses = operation["responses"] if operation else {"default": {"$ref": "#/components/responses/Problem"}}
        response = responses.get(str(answer.status), responses.get("default") if answer.status >= 400 else None)
        must(f"{what} has a status that is described", response is not None, answer.body[:500])
        kinds = self.resolved(response)["content"]
        kind = answer.headers.get_content_type()
        # The service makes these of every list.
        if kind in ("application/x-ndjson", "text/csv") and kind not in kinds:
            page = kinds["application/json"]["schema"]
            items = self.resolved(page)["properties"]["items"]
            if kind == "application/x-ndjson":
                self.check_value(what, [json.loads(line) for line in answer.body.splitlines()], items)
            return
        must(f"{what} has a type that is described", kind in kinds, kind)
        if kind in ("application/json", "application/problem+json"):
            self.check_value(what, answer.json(), kinds[kind]["schema"])


class Api:
    """One node's API, as one user. `link` is a whole path, such as /v1/topics. Any thread."""

    def __init__(self, address: str, headers: Optional[dict[str, str]] = None, tls: Optional[ssl.SSLContext] = None) -> None:
        self.address, self.headers, self.tls = address, headers or {}, tls
        self.description = Description(self.unchecked("GET", "/v1/openapi.json").json())

    def with_token(self, token: str) -> "Api":
        return Api(self.address, {"Authorization": f"Bearer {token}"}, self.tls)

    def connect(self) -> http.client.HTTPConnection:
        if self.tls:
            return http.client.HTTPSConnection(self.address, timeout=120, context=self.tls)
        return http.client.HTTPConnection(self.address, timeout=120)

    def unchecked(self, method: str, link: str, body: Any = None, headers: Optional[dict[str, str]] = None) -> Answer:
        """`body`: bytes and texts go as they are, a dict or a list as JSON."""
        if isinstance(body, (dict, list)):
            body = json.dumps(body)
        connection = self.connect()
        try:
            connection.request(method, link, body.encode() if isinstance(body, str) else body, self.headers | (headers or {}))
            response = connection.getresponse()
            return Answer(response.status, response.headers, response.read())
        finally:
            connection.close()

    def ask(self, method: str, link: str, query: Optional[Query] = None, body: Any = None,
            headers: Optional[dict[str, str]] = None) -> Answer:
        if query:
            words = {name: json.dumps(value) if isinstance(value, bool) else value for name, value in query.items()}
            link += "?" + urllib.parse.urlencode(words, doseq=True)
        answer = self.unchecked(method, link, body, headers)
        self.description.check(method, link, answer)
        return answer

    def call(self, method: str, link: str, query: Optional[Query] = None, body: Any = None,
             headers: Optional[dict[str, str]] = None) -> Any:
        """@returns the JSON of the answer. It must succeed."""
        answer = self.ask(method, link, query, body, headers)
        must(f"{method} {link} succeeds", answer.status < 300, answer.body[:1000])
        return answer.json()

    def get(self, link: str, **query: Any) -> Any:
        return self.call("GET", link, query)

    def items(self, link: str, **query: Any) -> list[Any]:
        """All pages of a list."""
        page = self.get(link, **query)
        found = page["items"]
        while page.get("next"):
            page = self.get(page["next"])
            found += page["items"]
        return found

    def refused(self, status: int, code: str, method: str, link: str, query: Optional[Query] = None, body: Any = None,
                headers: Optional[dict[str, str]] = None) -> Any:
        """@returns the problem"""
        answer = self.ask(method, link, query, body, headers)
        must(f"{method} {link} is refused with {status} {code}",
             answer.status == status and answer.json()["code"] == code, (answer.status, answer.body[:1000]))
        return answer.json()

    def frames(self, *watched: str) -> Iterator[dict[str, Any]]:
        """Live news, as server-sent events."""
        connection = self.connect()
        try:
            connection.request("GET", "/v1/live?" + urllib.parse.urlencode({"watch": watched}, doseq=True), headers=self.headers)
            response = connection.getresponse()
            must("news can be watched", response.status == 200, response.status)
            for line in response:
                if line.startswith(b"data: "):
                    frame = json.loads(line[6:])
                    self.description.check_value("a frame", frame, {"$ref": "#/components/schemas/LiveFrame"})
                    yield frame
        finally:
            connection.close()
