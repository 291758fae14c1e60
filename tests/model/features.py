"""The features that runs mix, and which of them can meet on one topic."""
import itertools
from collections.abc import Iterable

PROTOCOLS = ["native", "amqp", "http", "kafka"]
# Of clients. `hold`: messages stay unsettled over several steps. `defaults`: no options, also with Kafka's clients.
HABITS = ["hold", "reject", "disconnect", "defaults"]
# Of messages, groups and topics. `keep` and `retention` are a topic's minimum and maximum retention, and `settings` is
# any row of the tables of settings.
PROPERTIES = ["delays", "expiry", "priorities", "limits", "filters", "broadcast", "half_messages", "large", "keep", "retention",
              "group_settings", "transactions", "growth", "compaction", "history", "settings"]
OF_QUEUES = ["queues", "policies", "dead_letter_exchanges", "quorum", "streams", "exclusive"]
# Of operators. `copy` is `waybill copy`; `takeover` starts from standbys; `zookeeper` empties it or rolls it back.
# `mistakes` are undone, and happen to only one of the twins.
OPERATIONS = ["seek", "purge", "delete", "trash", "redrive", "copy", "backup", "takeover", "mistakes"]
OF_CLUSTERS = ["move", "drain", "remove", "cut_off", "zookeeper", "forced_leader"]
FAULTS = ["kill", "short_disk", "clock", *OF_CLUSTERS]
ALL = PROTOCOLS + HABITS + PROPERTIES + OF_QUEUES + OPERATIONS + FAULTS

# Not features, but a run's shape: it has a topic instead of queues; it has a further group; it uses only Kafka's protocol.
SHAPES = {"topics", "groups", "only_kafka"}

# On a stream, these need a further group.
OF_GROUPS = {"seek", "purge", "filters", "group_settings", "redrive", "priorities", "trash"}

# RabbitMQ has these too, so a run with no others is compared with it.
OF_AMQP = {"amqp", "hold", "reject", "disconnect", "expiry", "priorities", "limits", "large", "purge", "delete", "mistakes",
           *OF_QUEUES}

# Kafka has these too.
OF_KAFKA = {"kafka", "defaults", "large", "growth", "settings"}

# A queue has one partition and one type and no history, and a stream has `keep` by itself.
# An exclusive one normally has no topic for other protocols and commands.
# History and the trash give way if that frees a generation. A restore to a moment needs the right time.
APART = {
    "growth": set(OF_QUEUES),
    "compaction": set(OF_QUEUES),
    "history": set(OF_QUEUES),
    "settings": set(OF_QUEUES),
    "mistakes": {"streams"},
    "short_disk": {"large"},
    "clock": {"backup"},
    "quorum": {"streams", "exclusive"},
    "streams": {"exclusive", "keep"},
    "exclusive": set(ALL) - OF_AMQP - set(FAULTS) - {"backup", "takeover"} | {"mistakes", "forced_leader"},
}

# A feature that brings others, of which one is enough.
NEEDS = {"trash": ["purge", "delete"], "redrive": ["reject"], **{each: ["queues"] for each in OF_QUEUES[1:]}, "queues": ["amqp"]}

Pair = tuple[str, str]


def can_meet(features: Iterable[str]) -> bool:
    present = set(features)
    return not any(APART.get(each, set()) & present for each in present)


def pairs_of(features: Iterable[str]) -> list[Pair]:
    return [pair for pair in itertools.combinations(sorted(features), 2) if can_meet(pair)]
