"""Scenarios of comparison_test.py: metadata, topics, settings, log directories and ACLs."""
from typing import Any

from comparison_client import BROKER, BROKER_ID, LATEST, TIMEOUT_MS, TOPIC, Client, Observations, make_batch, pick

from support.checks import until

SET, DELETE, APPEND, SUBTRACT = range(4)  # operations of IncrementalAlterConfigs
DYNAMIC_TOPIC_CONFIG = 1  # a setting's source
# The topic settings of Kafka 2.3. Later versions, and Waybill, have more.
TOPIC_SETTINGS = """cleanup.policy compression.type delete.retention.ms file.delete.delay.ms flush.messages flush.ms
    follower.replication.throttled.replicas index.interval.bytes leader.replication.throttled.replicas max.compaction.lag.ms
    max.message.bytes message.downconversion.enable message.format.version message.timestamp.difference.max.ms
    message.timestamp.type min.cleanable.dirty.ratio min.compaction.lag.ms min.insync.replicas preallocate retention.bytes
    retention.ms segment.bytes segment.index.bytes segment.jitter.ms segment.ms unclean.leader.election.enable""".split()
BROKER_SETTINGS = """advertised.listeners auto.create.topics.enable broker.id compression.type default.replication.factor
    delete.topic.enable group.max.session.timeout.ms group.min.session.timeout.ms listeners log.cleanup.policy log.dirs
    log.message.timestamp.type log.retention.bytes log.retention.hours log.retention.ms log.segment.bytes message.max.bytes
    min.insync.replicas num.partitions offsets.retention.minutes""".split()  # those that tools read


def apis(client: Client) -> Observations:
    listed = {each.key: each for each in client.call("ApiVersions").apis}
    for name, keys in (("transactions", (24, 25, 26, 28)), ("replica_placement", (34, 43)), ("create_partitions", (37,)),
                       ("delegation_tokens", (38, 39, 40, 41))):
        yield name, [listed.pop(key, None) is not None for key in keys]
    yield "other_missing_keys", [key for key in (*range(4), *range(8, 24), *range(29, 34), 35, 36, 42, 44) if key not in listed]
    yield "oldest_versions_above_0", {key: each.oldest for key, each in sorted(listed.items()) if each.oldest}


def metadata(client: Client) -> Observations:
    topic = client.create("metadata", partitions=2)
    found = client.call("Metadata", [], False, False, False)
    yield "cluster", [[[each.id, f"{each.host}:{each.port}" == client.address, each.rack] for each in found.brokers],
                      found.controller, bool(found.cluster), found.topics]
    described = client.describe(topic)
    yield "topic", [described.error, described.internal,
                    sorted(pick(each, "index error leader replicas in_sync offline") for each in described.partitions)]
    yield "all_topics", topic in [each.name for each in client.call("Metadata", None, False, False, False).topics]
    yield "unknown_topic", pick(client.describe("absent"), "error partitions")
    yield "invalid_name", client.describe("no name", create=True).error
    yield "first_answer_of_automatic_creation", client.describe("automatic", create=True).error
    yield "automatic_creation", len(until("the topic is created", lambda: client.describe("automatic").partitions))
    found = client.call("Metadata", [topic], False, True, True)
    for name, operations in (("cluster", found.operations), ("topic", found.topics[0].operations)):
        yield f"authorized_operations_of_the_{name}", [bit for bit in range(32) if operations >> bit & 1]


def internal_topics(client: Client) -> Observations:
    yield "metadata_of_consumer_offsets", pick(client.describe("__consumer_offsets", create=True), "error internal")
    yield "produce_to_consumer_offsets", client.append("__consumer_offsets", make_batch(b"a")).error
    yield "create_consumer_offsets", client.try_create("__consumer_offsets")


def topics(client: Client) -> Observations:
    def create(*requests: tuple[Any, ...], validate_only: bool = False) -> list[object]:
        return sorted({each.error for each in client.call("CreateTopics", requests, TIMEOUT_MS, validate_only).topics})
    topic = client.create("topics", records=3)
    yield "exists", client.try_create(topic)
    yield "invalid_names", [client.try_create(name) for name in ("", ".", "..", "no name", "a/b", "ü", "n" * 250)]
    yield "name_of_249_bytes", client.try_create("n" * 249)
    yield "name_with_a_leading_dot", client.try_create(".hidden")
    yield "other_leading_characters", [client.try_create(name) for name in ("_schemas", "-dash", "9")]
    yield "names_that_differ_in_dot_and_underscore", [client.try_create(name) for name in ("one.two", "one_two")]
    yield "no_partitions", client.try_create("refused", partitions=0)
    yield "no_replicas_and_too_many", [client.try_create("refused", replicas=each) for each in (0, 2)]
    yield "assigned_replicas", create(("assigned", -1, -1, [(0, [BROKER_ID])], []))
    yield "named_twice", create(*[("twice", 1, 1, [], [])] * 2)
    yield "validate_only", [create((name, 1, 1, [], []), validate_only=True) for name in ("validated", topic)]
    yield "validation_creates_nothing", client.describe("validated").error
    yield "delete", [client.call("DeleteTopics", [name], TIMEOUT_MS).topics[0].error for name in (topic, "absent")]
    until("the topic is gone", lambda: client.describe(topic).error == "UNKNOWN_TOPIC_OR_PARTITION")
    until("it can be created again", lambda: client.try_create(topic) == "NONE")
    until("it takes a record", lambda: client.append(topic, make_batch(b"a")).error == "NONE")
    yield "end_of_a_topic_created_again", client.list_offset(topic, LATEST).offset


def described_settings(client: Client) -> Observations:
    topic = client.create("described", {"retention.ms": "3600000", "segment.bytes": "2000000"})
    plain, own = client.settings(client.create("described-plain")), client.settings(topic)
    yield "missing_of_a_topic", [name for name in TOPIC_SETTINGS if name not in plain]
    for name in TOPIC_SETTINGS:
        yield f"default_of_{name}", plain[name].value if name in plain else None
    yield "sources_of_defaults", sorted({each.source for each in plain.values()})
    yield "read_only_or_sensitive", [name for name, each in plain.items() if each.read_only or each.sensitive]
    yield "set_for_the_topic", {name: each.value for name, each in sorted(own.items()) if each.source == DYNAMIC_TOPIC_CONFIG}
    for name in ("segment.bytes", "cleanup.policy", "retention.ms"):
        yield f"synonyms_of_{name}", [pick(each, "name value source") for each in own[name].synonyms]
    found = client.call("DescribeConfigs", [(TOPIC, topic, None)], False).resources[0]
    yield "synonyms_only_on_request", any(each.synonyms for each in found.settings)
    yield "chosen_names", sorted(client.settings(topic, names=["retention.ms", "unknown"]))
    for name, resource in (("unknown_topic", (TOPIC, "absent")), ("invalid_topic", (TOPIC, "no name")),
                           ("other_broker", (BROKER, "7")), ("defaults_of_brokers", (BROKER, ""))):
        found = client.call("DescribeConfigs", [(*resource, None)], False).resources[0]
        yield name, [found.error, len(found.settings)]
    broker = client.settings(str(BROKER_ID), kind=BROKER)
    yield "missing_of_a_broker", [name for name in BROKER_SETTINGS if name not in broker]
    yield "advertised_listeners", [each.value.replace(client.address, "ADDRESS") for name, each in broker.items()
                                   if name == "advertised.listeners"]


def invalid_settings(client: Client) -> Observations:
    for name, value in (("unknown.setting", "1"), ("retention.ms", "soon"), ("cleanup.policy", "never"),
                        ("compression.type", "rar"), ("message.timestamp.type", "Now"), ("max.message.bytes", "-1"),
                        ("min.insync.replicas", "0"), ("segment.bytes", "large"), ("preallocate", "perhaps")):
        yield name, client.try_create(f"invalid-{name}", {name: value})
    yield "min.insync.replicas_above_the_replicas", client.try_create("invalid-in-sync", {"min.insync.replicas": "2"})


def altered_settings(client: Client) -> Observations:
    topic = client.create("altered", {"retention.ms": "3600000"})

    def own() -> dict[str, str]:
        return {name: each.value for name, each in sorted(client.settings(topic).items()) if each.source == DYNAMIC_TOPIC_CONFIG}

    def alter(api: str, *changes: tuple[Any, ...], resource: tuple[int, str] = (TOPIC, topic), dry_run: bool = False) -> object:
        return client.call(api, [(*resource, changes)], dry_run).resources[0].error
    yield "replace_all", [alter("AlterConfigs", ("segment.ms", "600000")), own()]
    yield "validate_only", [alter("AlterConfigs", ("segment.ms", "700000"), dry_run=True), own()]
    yield "invalid_value", [alter("AlterConfigs", ("retention.ms", "soon")), own()]
    yield "unknown_topic", alter("AlterConfigs", ("segment.ms", "600000"), resource=(TOPIC, "absent"))
    incremental = "IncrementalAlterConfigs"
    yield "set_and_delete", [alter(incremental, ("cleanup.policy", SET, "delete"), ("segment.ms", DELETE, None)), own()]
    yield "append", [alter(incremental, ("cleanup.policy", APPEND, "compact")), own()]
    yield "subtract", [alter(incremental, ("cleanup.policy", SUBTRACT, "compact")), own()]
    yield "append_to_a_number", alter(incremental, ("segment.ms", APPEND, "1"))
    yield "named_twice", alter(incremental, ("segment.ms", SET, "600000"), ("segment.ms", SET, "700000"))
    yield "raise_min.insync.replicas", alter(incremental, ("min.insync.replicas", SET, "2"), dry_run=True)
    yield "broker", alter(incremental, ("log.cleaner.threads", SET, "2"), resource=(BROKER, str(BROKER_ID)), dry_run=True)
    alter(incremental, ("max.message.bytes", SET, "500"))
    yield "new_limit_takes_effect", until("a large batch is refused", lambda: (
        error := client.append(topic, make_batch(bytes(1000))).error) != "NONE" and error, timeout=20)


def log_directories(client: Client) -> Observations:
    topic = client.create("directories", partitions=2)
    client.append(topic, make_batch(bytes(range(256)) * 40))

    def described(wanted: object) -> list[Any]:
        return sorted((partition for directory in client.call("DescribeLogDirs", wanted).directories
                       for each in directory.topics if each.name in (topic, "absent") for partition in each.partitions),
                      key=lambda each: int(each.index))
    yield "directories", [[each.error, each.path.startswith("/")] for each in client.call("DescribeLogDirs", None).directories]
    yield "all_partitions", [pick(each, "index lag future") for each in described(None)]
    yield "sizes_in_whole_10_kb", [each.size // 10_000 for each in described(None)]
    yield "chosen_partitions", [each.index for each in described([(topic, [1, 5]), ("absent", [0])])]
    yield "no_partitions", described([])


def acls(client: Client) -> Observations:
    """Neither broker has users or an authorizer."""
    everything = (1, None, 1, None, None, 1, 1)
    may_read = (TOPIC, "orders", 3, "User:shop", "*", 3, 3)
    yield "describe", pick(client.call("DescribeAcls", *everything), "error resources")
    yield "create", [each.error for each in client.call("CreateAcls", [may_read] * 2).results]
    yield "delete", [pick(each, "error acls") for each in client.call("DeleteAcls", [everything]).results]


SCENARIOS = (apis, metadata, internal_topics, topics, described_settings, invalid_settings, altered_settings, log_directories,
             acls)
