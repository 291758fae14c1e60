#!/usr/bin/env python3
"""Files as people have them: out of spreadsheets, from Windows, edited by hand. What arrives is
what they mean, or the command says by name what it does not read.

Example: tests/system/files_test.py --bin build/release/apps
"""
import json
import pathlib
import re
import subprocess
import sys

sys.dont_write_bytecode = True
from support import programs  # noqa: E402
from support.checks import must, say  # noqa: E402


CSV = 'id,customer,note\n1,"shop-7","two\nboxes"\n2,shop-7,"one, blue"\n3,"Meyer, Karl",x\n'
RECORDS = ['1,"shop-7","two\nboxes"', '2,shop-7,"one, blue"', '3,"Meyer, Karl",x']


def messages(cli: programs.CommandLine, topic: str) -> list[dict]:
    """All that the topic holds, in the order of the input as far as one partition goes."""
    told = cli.call("consume", topic, "--group", "readers", "--idle-exit", "1s", "--format", "json")
    return [json.loads(line) for line in told.splitlines()]


def bodies_and_keys(cli: programs.CommandLine, topic: str) -> list[tuple[str, str]]:
    return [(each["body"], each["key"]) for each in messages(cli, topic)]


def windows(text: str) -> bytes:
    return b"\xef\xbb\xbf" + text.replace("\n", "\r\n").encode()


def spreadsheets(cli: programs.CommandLine, work: pathlib.Path) -> None:
    """Quotes, line breaks, separators and header lines, in every way in which they are saved."""
    keys = ["shop-7", "shop-7", "Meyer, Karl"]
    source = work / "orders.csv"
    for number, (content, line_break) in enumerate((
            (CSV.encode(), "\n"), (windows(CSV), "\r\n"), (CSV.encode("utf-16"), "\n"),
            (b"sep=,\r\n" + windows(CSV)[3:], "\r\n"))):
        topic = f"sheet-{number}"
        cli.call("topic", "create", topic)
        source.write_bytes(content)
        status, told = cli.try_call("publish", topic, source, "--csv", "--key-field", "customer")
        must("the file is taken", status == 0 and "3 records confirmed" in told, told)
        must("and it is told how",
             "CSV with `,` between fields; its first line is a header" in told, told)
        must("each record is a message with its key", bodies_and_keys(cli, topic) ==
             [(body.replace("\n", line_break), key) for body, key in zip(RECORDS, keys)])
    source.write_bytes(CSV.replace(",", ";").encode())
    for words, wanted in (((source, "--csv", "--key-field", "shop"),
                           "no column `shop`; its columns are `id`, `customer`, `note`"),
                          ((source, "--key-field", "customer"), "--csv")):
        status, told = cli.try_call("publish", "sheet-0", *map(str, words))
        must("what cannot be found is named", status != 0 and wanted in told, told)
    source.write_text('id,shop\n1,a\n2,"b" c\n')
    status, told = cli.try_call("publish", "sheet-0", source, "--csv", "--key-field", "shop")
    must("of a file with such a record nothing is sent",
         status == 1 and "the record of line 3" in told, told)
    say("spreadsheets: a record is a message, however the file was saved")


def a_crash_in_between(cli: programs.CommandLine, work: pathlib.Path) -> None:
    """The same command on a CSV file that has grown sends each record once."""
    cli.call("topic", "create", "imports", "--partitions", "4")
    records = [f'{n},"shop {n % 17}","line\n{n}"' for n in range(5_000)]
    source = work / "imports.csv"
    words = ("publish", "imports", source, "--csv", "--key-field", "shop", "--producer", "daily",
             "--receipts", work / "receipts", "--json")
    sent = 0
    for length in (1_234, 3_456, len(records), len(records)):
        lines = "".join(f"{each}\n" for each in records[:length])
        source.write_bytes(windows("id,shop,note\n" + lines))
        done = json.loads(cli.call(*words))
        must("only what is new is sent",
             (done["confirmed"], done["confirmed_earlier"]) == (length - sent, sent), done)
        sent = length
    must("a receipt for each", len((work / "receipts").read_text().splitlines()) == len(records))
    found = bodies_and_keys(cli, "imports")
    wanted = [(each.replace("\n", "\r\n"), f"shop {n % 17}") for n, each in enumerate(records)]
    must("each record is there once, under its key", sorted(found) == sorted(wanted), len(found))
    status, told = cli.try_call("publish", "imports", source, "--producer", "daily")
    must("without --csv it is another input", status == 1 and "use --csv again" in told, told)
    say("--csv --producer: each record once, whatever came in between")


def lines_of_windows(cli: programs.CommandLine, work: pathlib.Path) -> None:
    """A byte-order mark and carriage returns belong to no message and no key. A note tells them."""
    source = work / "lines"
    text = "1 shop-7\n2 shop-8\n"
    for topic, content, note in (("plain", text.encode(), None),
                                 ("marked", windows(text), "a byte-order mark and Windows line endings"),
                                 ("wide", text.encode("utf-16"), "UTF-16")):
        cli.call("topic", "create", topic)
        source.write_bytes(content)
        status, told = cli.try_call("publish", topic, source, "--key-field", "2",
                                    "--separator", " ")
        must("the lines are sent", status == 0 and "2 lines confirmed" in told, told)
        must("what was seen is told once",
             told.count("The input ") == (0 if note is None else 1), told)
        must("by name", note is None or note in told, told)
        must("and is in no message",
             bodies_and_keys(cli, topic) == [("1 shop-7", "shop-7"), ("2 shop-8", "shop-8")])
    cli.call("topic", "create", "spaced")
    source.write_bytes(b"1, shop-7\n2,shop-7\n")
    told = cli.try_call("publish", "spaced", source, "--key-field", "2", "--separator", ",")[1]
    must("white space that makes another key is told", "1 key has leading or trailing white space" in told, told)
    cli.call("topic", "create", "raw")
    source.write_bytes(b"\xef\xbb\xbfone\r\n")
    cli.call("publish", "raw", source, "--raw")
    must("--raw sends every byte", bodies_and_keys(cli, "raw") == [("\ufeffone\r", "")])
    for content, wanted in (("one, two\r\n".encode("utf-16-le"), "looks like UTF-16"),
                            ("one\n".encode("utf-32"), "UTF-32"),
                            (b"one\rtwo\rthree", "old Macs")):
        source.write_bytes(content)
        status, told = cli.try_call("publish", "raw", source)
        must("what is not read is named", status == 1 and wanted in told and "--raw" in told,
             told)
    say("lines: what programs put around them belongs to no message")


def begun_by_an_earlier_release(cli: programs.CommandLine, work: pathlib.Path) -> None:
    """Releases before --raw sent every line as it stands. What they have begun goes on so."""
    cli.call("topic", "create", "old", "--partitions", "4")
    lines = [f"{n},shop-{n % 23}" for n in range(6_000)]
    source = work / "old.csv"
    keys = ("--key-field", "2", "--separator", ",")
    words = ("publish", "old", source, *keys, "--producer", "import", "--json",
             "--receipts", work / "old-receipts")
    source.write_bytes(windows("".join(f"{each}\n" for each in lines[:2_500])))
    cli.call(*words, "--raw")  # these are the bytes, numbers and keys of such a release
    source.write_bytes(windows("".join(f"{each}\n" for each in lines)))
    for confirmed in (3_500, 0):
        done = json.loads(cli.call(*words))
        must("it goes on where that one stopped", done["confirmed"] == confirmed, done)
    found = bodies_and_keys(cli, "old")
    lines[0] = f"\ufeff{lines[0]}"
    wanted = [(f"{each}\r", f"shop-{n % 23}\r") for n, each in enumerate(lines)]
    must("each line is there once, as it was begun", sorted(found) == sorted(wanted), len(found))
    status, told = cli.try_call("verify", "--file", work / "old-receipts", "--quiet")
    must("and every receipt is true", status == 0, told)

    new = ("publish", "old", source, *keys, "--producer", "new")
    cli.call(*new)
    status, told = cli.try_call(*new, "--raw")
    must("nor is a new one mixed", status == 1 and "omit --raw" in told, told)
    say("--producer: what an earlier release has begun goes on as it was")


def another_key(cli: programs.CommandLine, work: pathlib.Path) -> None:
    """A key that is looked for elsewhere leads to other partitions: nobody knows what is there."""
    cli.call("topic", "create", "columns", "--partitions", "8")
    source = work / "columns"
    source.write_text("".join(f"{n} {n * 7 % 1000}\n" for n in range(3_000)))
    words = ("publish", "columns", source, "--separator", " ", "--producer", "import",
             "--key-field")
    cli.call(*words, "1")
    status, told = cli.try_call(*words, "2")
    must("another field is another input", status == 1 and "the key field has changed" in told, told)
    must("and nothing was sent twice", len(messages(cli, "columns")) == 3_000)
    say("--producer: another field for the key is refused")


def edited_receipts(cli: programs.CommandLine, work: pathlib.Path) -> None:
    """Receipts and ledgers stay true when a person has opened and saved them."""
    cli.call("topic", "create", "proofs")
    receipts, ledger = work / "proofs", work / "own.ledger"
    cli.call("publish", "proofs", "--receipts", receipts, "--ledger", ledger, lines=range(5))
    text = receipts.read_text()
    edited = work / "edited"
    quoted = "".join(f' "{line}" \n\n' for line in text.splitlines())
    for content in (windows(text), text.encode("utf-16"), text.encode("utf-16-le"),
                    text.replace("\n", "\r").encode(), quoted.encode(),
                    b"# a note\r\n" + windows(text)):
        edited.write_bytes(content)
        status, told = cli.try_call("verify", "--file", edited)
        must("they prove the same", status == 0 and "5 receipts verified, 0 not" in told, told)
    ledger.write_bytes(windows(ledger.read_text()))
    status, told = cli.try_call("audit", "proofs", "--with", ledger)
    must("and so does a ledger", status == 0, told)
    say("receipts and ledgers may have been saved by other programs")


def times(cli: programs.CommandLine) -> None:
    """One language; a date without dashes is refused, and what was understood is said."""
    cli.call("topic", "create", "later")
    cli.call("group", "set", "later", "readers", "--lease", "1h30m")
    for words in (("publish", "later", "--deliver-at", "20270131"),
                  ("publish", "later", "--expires", "20270131"),
                  ("group", "seek", "later", "readers", "20270131"),
                  ("group", "set", "later", "others", "--from", "20270131"),
                  ("consume", "later", "--group", "others", "--from", "20270131"),
                  ("browse", "later", "--from", "20270131"),
                  ("dlq", "list", "later", "--group", "readers", "--since", "20270131")):
        status, told = cli.try_call(*words, lines=["x"])
        must("a date without dashes is refused, with what to write",
             status == 2 and "2027-01-31" in told, told)
    groups = [each["group"] for each in cli.objects("group", "list", "later")]
    must("and no group is made that would begin elsewhere", groups == ["readers"], groups)
    for words in (("browse", "later", "--from", "1h"),
                  ("dlq", "list", "later", "--group", "readers", "--since", "1h"),
                  ("group", "set", "later", "others", "--from", "1h")):
        status, told = cli.try_call(*words)
        must("where a span begins is said as a time",
             status == 0 and re.search(r"(From|from|at) \d{4}-\d\d-\d\dT\S+Z", told), told)
    for text in ("1h30m", "+2h", "2 h", "1w", "1.5h", "2099-01-31 8:00", "2099-01-31T08:00Z"):
        status, told = cli.try_call("publish", "later", "--deliver-at", text, lines=["x"])
        must(f"{text} is understood, and said back",
             status == 0 and "Not delivered before" in told and "Z" in told, told)
    told = cli.call("topic", "create", "short", "--retain-bytes", "1.5 GB", "--retain-age", "1w")
    must("so is what lets messages go", "7d" in told and "1.4 GiB" in told, told)
    say("times: one language, and what was understood is said back")


def configuration(binaries: pathlib.Path, work: pathlib.Path) -> None:
    """The same language, and comments as people write them; what is saved as UTF-16 is named."""
    text = ("# a node\n[node]\nid = one # the first\n[delivery]\nlease = 1h30m\n"
            "[storage]\ndisk-free-min = 1.5GB\n")
    file = work / "waybilld.ini"
    daemon = binaries / "waybilld" / "waybilld"

    def dump(content: bytes) -> tuple[int, str]:
        file.write_bytes(content)
        done = subprocess.run([daemon, f"--config-file={file}", "--dump-config"], text=True,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        return done.returncode, done.stdout

    for content in (text.encode(), windows(text)):
        status, told = dump(content)
        must("it is read", status == 0 and all(f"\n{line}\n" in told for line in (
            'id = "one"', "lease = 90m", "disk-free-min = 1500000000")), told)
    status, told = dump(text.encode("utf-16"))
    must("UTF-16 is named", status == 2 and "UTF-16" in told, told)
    say("configuration: comments, spans and sizes as people write them")


def main() -> None:
    binaries = programs.parse_bin(__doc__)
    with programs.a_node(binaries, "files") as (cli, work):
        spreadsheets(cli, work)
        a_crash_in_between(cli, work)
        lines_of_windows(cli, work)
        begun_by_an_earlier_release(cli, work)
        another_key(cli, work)
        edited_receipts(cli, work)
        times(cli)
        configuration(binaries, work)


if __name__ == "__main__":
    main()
