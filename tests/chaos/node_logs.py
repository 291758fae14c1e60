"""What nodes say of themselves: alarms of messages that are lost or differ, and assertions that failed."""
import re

# Those of actors/rules/alarms/alarms.cpp that say: something is lost, or differs. That a copy is begun anew (copy-renewed) is
# none of them: a run takes disks away while the others have everything.
GRAVE_ALARMS = ("books-differ", "books-unbalanced", "confirmed-not-stored", "coordinator-damaged", "message-missing",
                "messages-lost", "replica-differs", "unknown-copy", "unread-dropped")
GRAVE = re.compile(rf"ALARM ({'|'.join(GRAVE_ALARMS)}) |this must be true and is not")
# An audit that meets a table which was cut says so, and at once its copy is given up and filled again.
FOUND_DAMAGED = re.compile(r"ALARM books-unbalanced (\(\S+\)):")
GIVEN_UP_WITHIN = 10  # lines
TOLD_MOST = 300  # characters of a line


def grave_lines(lines):
    """@returns those that no node may ever write"""
    lines = list(lines)

    def is_mended(number):
        found = FOUND_DAMAGED.search(lines[number])
        return found and any(f"ALARM copy-renewed {found[1]}: " in each
                             for each in lines[number + 1:number + 1 + GIVEN_UP_WITHIN])
    return [line.strip()[:TOLD_MOST] for number, line in enumerate(lines)
            if GRAVE.search(line) and not is_mended(number)]


def search(logs, findings):
    """`logs`: the file of each node, by its name"""
    for name, log in logs.items():
        if log.exists():
            with open(log, errors="replace") as lines:
                for line in grave_lines(lines):
                    findings.wrong(f"node {name} says: {line}")
