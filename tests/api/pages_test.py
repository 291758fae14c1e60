#!/usr/bin/python3
"""What a node answers outside of /v1, with pages or without: the sanitizers' build has none. tests/console has the rest."""
from nodes import a_node, parse_bin
from support.checks import must, say


def main() -> None:
    with a_node(parse_bin(__doc__)) as served:
        ask = served.api.unchecked
        first = ask("GET", "/")
        has_pages = first.headers.get_content_type() == "text/html"
        wanted = b"/assets/main-" if has_pages else b"-DWAYBILL_CONSOLE=ON"
        must("/ is the console, or says how to get it", first.status == 200 and wanted in first.body, first.body)
        must("a screen is there if the console is", ask("GET", "/topics/a.b").status == (200 if has_pages else 404))
        refused = ask("PUT", "/")
        must("pages are only read", (refused.status, refused.headers["Allow"]) == (405, "GET, HEAD"), refused.status)
        for path in ("/assets/", "/assets/../index.html", "/topics/a/b/c/d/e", "/messages/orders"):
            must(f"there is nothing at {path}", ask("GET", path).status == 404)
        say("a node with pages" if has_pages else "a node without pages")


if __name__ == "__main__":
    main()
