#!/usr/bin/env python3
"""Reads every source's includes, and names the file and line that breaks the rules of the house.

The folder is the architecture (docs/internals/architecture.md): who may include whom, which folders may
know which library, and that the rules read no clock and no random source. Prints a line for each
breach, `file:line: what and why`, and exits with 1 if there is one.

Usage: include_rules.py [ROOT]
"""

import re
import sys
from pathlib import Path

# The layers, lowest first. None includes a later one, whatever PARTS allows.
FOLDERS = ["storage", "config", "tls", "actors", "net", "apps", "examples", "tests"]

# What everybody shares: plain values, no I/O.
NOUNS = {"storage/model/"}
STORE = NOUNS | {"storage/store.hpp", "storage/checkpoint_codec.hpp"}
MODEL = NOUNS | {"net/model/"}
JOBS = {"storage/job_queue.hpp"}
SCHEMA = {"net/waybill.capnp.h", "storage/format.capnp.h"}
BOTH_ENDS = {"net/loop_event.hpp", "net/transport/", "net/plain_words.hpp", "net/wake_signal.hpp",
             "net/watch_for_silence.hpp"}
# Of TLS, what needs no KJ.
TLS = {f"tls/{name}.hpp" for name in ("authority", "certificate", "keys", "socket_peer", "socket_session")}
# What every room of actors/rules may include.
RULES = STORE | {"config/ip_network.hpp", "config/limits.hpp", "config/placement.hpp",
                 "actors/rules/books_marks.hpp", "actors/rules/cluster_version.hpp"}
# What a protocol stores in the log or in the metadata. Backups, filters and limits read it without the protocol.
AMQP_RECORDS = {"storage/amqp/"}
KAFKA_RECORDS = {"storage/kafka/"}
# Plain requests, and the rule that a group's owner shares with a transaction's home.
TRANSACTIONS = {"actors/rules/serving/transaction_requests.hpp", "actors/rules/serving/connection_order.hpp"}
# What AMQP and Kafka reach the node through: the frontend, and requests that are plain structs.
PROTOCOL = STORE | MODEL | {"net/frontend/", "tls/", "actors/admin/protocol_requests.hpp", "actors/admin/topic_requests.hpp",
                            "actors/figures/client_info.hpp", "actors/figures/connection_registry.hpp",
                            "actors/figures/edge_counters.hpp", "actors/limit_gauge.hpp"}


def rooms(*names):
    """What a room of actors/rules may include: these rooms."""
    return RULES | {f"actors/rules/{name}" for name in names}


# Part of the house: what it may include of ours besides itself. A name that ends in `/` is all of
# that folder. The first part that a path lies in counts. None: everything.
PARTS = {
    "apps/": None,
    # A room of the rules includes only rooms below it.
    "actors/rules/backup/": rooms("replication/", "delivery/", "books/", "alarms/", "filter/") | AMQP_RECORDS | KAFKA_RECORDS,
    "actors/rules/serving/": rooms("replication/", "delivery/", "books/", "alarms/", "filter/") | {"storage/amqp/names.hpp"},
    "actors/rules/replication/": rooms("delivery/", "books/", "alarms/"),
    "actors/rules/access/": rooms("delivery/"),
    "actors/rules/filter/": RULES | AMQP_RECORDS,
    "actors/rules/books/": rooms("alarms/", "delivery/", "filter/"),
    "actors/rules/alarms/": rooms("delivery/"),
    "actors/rules/delivery/": RULES | {"storage/amqp/names.hpp"},
    "actors/rules/links/": RULES,
    "actors/rules/metadata/": RULES,
    "actors/rules/": RULES,
    "actors/access/": JOBS | STORE | TLS | AMQP_RECORDS | {"actors/", "config/limits.hpp", "tls/sha256.hpp"},
    "actors/admin/": RULES | MODEL | KAFKA_RECORDS | {"actors/", "config/lent_thread.hpp", "storage/amqp/names.hpp"},
    "actors/links/": STORE | TLS | {"actors/", "config/link_limits.hpp", "config/lent_thread.hpp"},
    "actors/": RULES | AMQP_RECORDS | KAFKA_RECORDS | {"actors/", "config/link_limits.hpp", "config/lent_thread.hpp"},
    "config/": NOUNS,
    "examples/": NOUNS | {"apps/node/node.hpp", "net/client/client.hpp", "net/ends/", "net/frontend/protocol.hpp"},
    "net/admin/": MODEL | {"net/client/administration.hpp", "net/client/ask.hpp", "net/client/client.hpp",
                           "net/client/own_books.hpp", "actors/rules/", "config/", "net/amqp/rules/topology.hpp", "storage/amqp/"},
    "net/api/": JOBS | STORE | TLS | {"net/admin/", "net/client/client.hpp", "net/frontend/", "net/http/exchange.hpp",
                                      "actors/", "config/", "storage/amqp/"},
    "net/frontend/protocol.hpp": MODEL,
    "net/frontend/": MODEL | {"net/client/administration.hpp", "net/listening.hpp", "net/wake_signal.hpp",
                              "net/watch_for_silence.hpp", "storage/kafka/record_batch.hpp", "tls/", "actors/", "config/"},
    "net/kafka/rules/": RULES | KAFKA_RECORDS | TRANSACTIONS | {"storage/amqp/names.hpp"},
    "net/amqp/rules/": RULES | AMQP_RECORDS,
    "net/kafka/": PROTOCOL | KAFKA_RECORDS | TRANSACTIONS | {"storage/amqp/names.hpp", "actors/figures/kafka_metrics.hpp"},
    "net/amqp/": PROTOCOL | AMQP_RECORDS | {"actors/coordination/cluster_records.hpp", "actors/coordination/known_topics.hpp",
                                            "actors/figures/amqp_metrics.hpp", "actors/partition_bell.hpp",
                                            "actors/name_set.hpp", "actors/peer_board.hpp", "actors/rules/", "config/limits.hpp"},
    "net/client/": MODEL | SCHEMA | BOTH_ENDS | {"net/wire_codec.hpp", "net/wire_error.hpp", "tls/"},
    "net/ends/": NOUNS | {"net/client/client.hpp"},
    "net/http/": NOUNS | {"net/listening.hpp", "net/frontend/loop_queue.hpp", "tls/", "config/"},
    "net/rpc/": MODEL | SCHEMA | BOTH_ENDS | {"net/frontend/", "net/wire_codec.hpp", "actors/figures/edge_counters.hpp",
                                              "actors/rules/serving/requests.hpp"},
    "net/model/": NOUNS,
    "net/wire_": MODEL | SCHEMA,
    "net/listening.hpp": {"net/plain_words.hpp", "storage/model/"},
    "net/transport/": NOUNS | SCHEMA | {"net/loop_event.hpp"},
    "net/loop_event.hpp": set(),
    "net/plain_words.hpp": set(),
    "net/wake_signal.hpp": {"net/loop_event.hpp"},
    "net/watch_for_silence.hpp": set(),
    "storage/amqp/": NOUNS,
    "storage/kafka/": NOUNS | {"storage/format.capnp.h", "storage/amqp/names.hpp"},
    "storage/model/": {"storage/format.capnp.h"},
    "storage/": {"storage/"},
    "tests/": None,
    "tls/": NOUNS,
}

# Library: the headers that it is known by, and who may include them.
LIBRARIES = {
    "CAF": (r"caf/", r"actors/(?!rules/)|apps/|config/|examples/|net/frontend/|tests/"),
    "Cap'n Proto": (r"(kj|capnp)/|.*\.capnp\.h$",
                    r"net/|tls/|storage/.*\.cpp$|storage/model/flat_message\.hpp$|tests/"),
    "LevelDB": (r"leveldb/", r"storage/.*\.cpp$|tests/"),
    "libpqxx": (r"pqxx/|libpq-fe\.h$", r"net/ends/postgresql(_connection|_values)?\.[ch]pp$|examples/|tests/"),
    "OpenSSL": (r"openssl/", r"tls/(.*\.cpp|openssl\.hpp)$|actors/access/.*\.cpp$|tests/"),
    "PCRE2": (r"pcre2\.h$", r"storage/amqp/name_pattern\.cpp$"),
    "SQLite": (r"sqlite3\.h$", r"net/ends/sqlite(_statements)?\.[ch]pp$|examples/|tests/"),
    "zlib, LZ4 or Snappy": (r"(zlib|lz4.*|snappy.*)\.h$", r"storage/kafka/.*\.cpp$|tests/"),
    "ZooKeeper": (r"zookeeper/", r"actors/coordination/.*\.cpp$|tests/"),
    "zstd": (r"zstd.*\.h$", r"storage/.*\.cpp$|tests/"),
}

# The folders of each protocol. None includes another's, whatever PARTS allows.
PROTOCOLS = [("net/rpc/",), ("net/amqp/",), ("net/kafka/",), ("net/api/", "net/http/")]
# Below net/, only the frontend talks to actors.
BESIDE_FRONTEND = re.compile(r"net/(?!frontend/)")
ACTOR_HEADERS = re.compile(r"actors/(messages|context)\b")
ACTOR_WORDS = re.compile(r"\b(caf|atom)::")

# State machines and codecs without I/O, clock or randomness.
PURE = ("actors/rules/", "net/amqp/rules/", "net/kafka/rules/", "storage/amqp/", "storage/kafka/batch_options",
        "storage/kafka/broker_table", "storage/kafka/group_state", "storage/kafka/wire")
# Released types that only users' programs may include.
COMPATIBILITY = "actors/messages/client_calls.hpp"

# Who must not reach a library, over however many headers of ours.
NEVER_REACH = {
    **dict.fromkeys(PURE, ["CAF", "Cap'n Proto", "LevelDB", "OpenSSL", "ZooKeeper"]),
    **dict.fromkeys(["net/amqp/", "net/kafka/", "net/rpc/"], ["CAF", "LevelDB", "ZooKeeper"]),
    "net/admin/": ["CAF", "Cap'n Proto", "LevelDB", "ZooKeeper"],
    "net/api/": ["CAF", "LevelDB", "ZooKeeper"],
    "net/client/": ["CAF", "LevelDB", "ZooKeeper"],
    "net/ends/": ["CAF", "Cap'n Proto", "LevelDB", "ZooKeeper"],
    "net/http/": ["CAF", "LevelDB", "ZooKeeper"],
    "net/model/": ["CAF", "Cap'n Proto", "LevelDB", "ZooKeeper"],
    "storage/model/": ["CAF", "LevelDB", "ZooKeeper"],
    "storage/": ["CAF", "ZooKeeper"],
}

# In PURE: input in, decisions out.
RULES_HEADERS = re.compile(
    r"<(atomic|condition_variable|ctime|fstream|future|iostream|mutex|random|shared_mutex|thread|"
    r"time\.h|unordered_map|unordered_set|unistd\.h|sys/.*)>")
RULES_WORDS = {
    re.compile(r"\bnow\s*\(\s*\)"): "reads a clock",
    re.compile(r"\b(clock_gettime|gettimeofday|system_clock::now|steady_clock)\b"): "reads a clock",
    re.compile(r"\bstd::time\s*\(|(?<![\w:.>])time\s*\(\s*(NULL|nullptr|0)\s*\)"): "reads a clock",
    re.compile(r"\brandom_device\b|\bmt19937|(?<![\w:.>])s?rand\s*\(|\bgetrandom\b"):
        "reads a random source",
    re.compile(r"\bunordered_(map|set|multimap|multiset)\b"): "has an order that is hidden randomness",
}

INCLUDE = re.compile(r'^\s*#\s*include\s*(?:"([^"]+)"|<([^>]+)>|(\S.*))')
# Comments, raw texts, texts and characters. Numbers are matched so that the `'` of 1'000 begins no character.
NOT_CODE = re.compile(r"""//[^\n]*|/\*.*?\*/|\b(?:u8|[uUL])?R"(?P<mark>[^\s(]*)\(.*?\)(?P=mark)"|"(?:\\.|[^"\\\n])*"|"""
                      r"""(?P<number>\b\d\w*(?:'\w+)+)|'(?:\\.|[^'\\\n])+'""", re.DOTALL)


class Source:
    """One file of ours: its includes, and its lines without comments and texts."""

    def __init__(self, root, path):
        self.path = path
        self.ours = []  # (line, path from the root)
        self.theirs = []  # (line, header)
        self.wrong = []  # (line, words)
        text = (root / path).read_text(encoding="utf-8")
        self.code = list(enumerate(strip(text), 1))
        for number, line in enumerate(text.splitlines(), 1):
            found = INCLUDE.match(line)
            if not found:
                continue
            own, library, other = found.groups()
            if other:
                self.wrong.append((number, "an include whose file is a macro cannot be read here"))
            elif own and path.startswith("tests/") and (root / path).parent.joinpath(own).exists():
                self.ours.append((number, Path(path).parent.joinpath(own).as_posix()))
            elif own and own.split("/")[0] not in FOLDERS:
                self.wrong.append((number, f'"{own}" is not given from the root of the tree'))
            elif library and library.split("/")[0] in FOLDERS:
                self.wrong.append((number, f"<{library}> is ours: it takes quotes"))
            elif own:
                self.ours.append((number, own))
            else:
                self.theirs.append((number, library))


def strip(text):
    """The lines of a C++ text, its comments and the insides of its texts taken out."""

    def blank(found):
        if found["number"]:
            return found.group()
        inside = re.sub(r"[^\n]", "", found.group())
        return inside if found.group().startswith("/") else '""' + inside

    return NOT_CODE.sub(blank, text).splitlines()


def part_of(path):
    return next((part for part in PARTS if path.startswith(part)), None)


def layer_of(path):
    return FOLDERS.index(path.split("/")[0])


def allowed(part, path):
    if path == COMPATIBILITY:
        return part == "tests/"
    # An admin call is one struct from the socket to the leader. net/model has nothing but such structs.
    if layer_of(path) > layer_of(part) and not (part == "actors/admin/" and part_of(path) == "net/model/"):
        return False
    if PARTS[part] is None:
        return True
    if path.startswith(part):
        return part != "actors/rules/" or part_of(path) == part  # a room without a line gets no other room
    return any(path.startswith(each) if each.endswith("/") else path == each for each in PARTS[part])


def library_of(header):
    return next((name for name, (known, _) in LIBRARIES.items() if re.match(known, header)), None)


def read_tree(root):
    found = {}
    for folder in FOLDERS:
        for path in sorted((root / folder).rglob("*.[ch]pp")):
            name = path.relative_to(root).as_posix()
            found[name] = Source(root, name)
    return found


def direct_breaches(source):
    part = part_of(source.path)
    if part is None:
        yield 1, "this folder has no line in the table of who may include whom"
        return
    yield from source.wrong
    for line, path in source.ours:
        if not allowed(part, path):
            yield line, f"{part} may not include {path}"
    for line, header in source.theirs + source.ours:
        library = library_of(header)
        if library and not re.match(LIBRARIES[library][1], source.path):
            yield line, f"{header} is {library}'s, which this file may not know"


def rules_breaches(source):
    for line, header in source.theirs:
        if RULES_HEADERS.match(f"<{header}>"):
            yield line, f"<{header}> has no place in rules: input in, decisions out"
    for line, text in source.code:
        for words, what in RULES_WORDS.items():
            if words.search(text):
                yield line, f"a rule {what}: `{text.strip()}`"


def protocol_breaches(source):
    own = next((folders for folders in PROTOCOLS if source.path.startswith(folders)), None)
    for line, path in source.ours:
        if own and any(path.startswith(other) for other in PROTOCOLS if other != own):
            yield line, f"no protocol includes another: move what it needs of {path} to net/frontend"
    if not BESIDE_FRONTEND.match(source.path):
        return
    lines = [line for line, path in source.ours if ACTOR_HEADERS.match(path)]
    for line in lines + [line for line, text in source.code if ACTOR_WORDS.search(text)]:
        yield line, "below net/, only the frontend talks to actors: call net/frontend"


def reach_breaches(sources, start):
    """Follows the headers of ours from `start`, and tells the way to a library it must not reach."""
    part = part_of(start.path)
    never = next((libraries for folder, libraries in NEVER_REACH.items() if start.path.startswith(folder)), [])
    if part == "storage/" and start.path in STORE:
        never = LIBRARIES  # what all of the house includes brings no library along
    seen = {start.path}
    ways = [(line, [path]) for line, path in start.ours]
    while ways and never:
        line, way = ways.pop()
        if way[-1] in seen or way[-1] not in sources:
            continue
        seen.add(way[-1])
        for _, header in sources[way[-1]].theirs + sources[way[-1]].ours:
            if library_of(header) in never:
                yield line, f"reaches {library_of(header)} by {' -> '.join(way + [header])}"
        ways += [(line, way + [path]) for _, path in sources[way[-1]].ours]


def breaches(root):
    """All breaches under `root`, as lines of text, and how many sources were read."""
    sources = read_tree(root)
    found = set()
    for source in sources.values():
        each = list(direct_breaches(source)) + list(reach_breaches(sources, source))
        each += list(protocol_breaches(source))
        if source.path.startswith((*PURE, "net/ends/relay_rules", "net/ends/relay_ports")):
            each += list(rules_breaches(source))
        found |= {(source.path, line, words) for line, words in each}
    return [f"{path}:{line}: {words}" for path, line, words in sorted(found)], len(sources)


def main():
    root = Path(sys.argv[1] if len(sys.argv) > 1 else ".")
    found, count = breaches(root)
    for line in found:
        print(line)
    print(f"{count} sources read, {len(found)} breaches of docs/internals/architecture.md")
    # A tree without sources is no clean tree but the wrong directory.
    sys.exit(1 if found or count == 0 else 0)


if __name__ == "__main__":
    main()
