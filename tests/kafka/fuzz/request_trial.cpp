// Reads a request as a connection does, converts its records both ways, and writes its response.
#include "tests/kafka/fuzz/request_trial.hpp"

#include "net/kafka/rules/admin_messages.hpp"
#include "net/kafka/rules/apis.hpp"
#include "net/kafka/rules/group_messages.hpp"
#include "net/kafka/rules/log_messages.hpp"
#include "net/kafka/rules/tool_messages.hpp"
#include "net/kafka/rules/transaction_messages.hpp"
#include "storage/kafka/crc32c.hpp"
#include "storage/kafka/record_batch.hpp"

namespace waybill::kafka::fuzz {

namespace {

constexpr conversion_limits trial_limits{1'000, 64u << 10, 256u << 10};

class trial {
public:
  trial(const request_header& header, std::string_view body)
      : header_{header}, in_{body, header.format}, out_{header.format} {}

  request_trial run() {
    const auto bytes = in_.rest().size();
    answer();
    told_.is_refused |= !in_.good();
    // Each topic has some thirty settings, and their synonyms.
    const bool has_settings =
        header_.key == api::describe_configs || header_.key == api::create_topics;
    demand(out_.take().size() <= 1'024 + (has_settings ? 512 : 64) * bytes,
           "a small request has a small response");
    return told_;
  }

private:
  void demand(bool holds, const char* promise) {
    if (!holds)
      told_.broken = promise;
  }

  void answer() {
    switch (header_.key) {
    case api::produce:
      return produce();
    case api::fetch:
      return demand(write_fetch(out_, read_fetch(in_)).size() == 1,
                    "a fetch without records is one piece");
    case api::list_offsets:
      return write_list_offsets(out_, read_list_offsets(in_));
    case api::delete_records:
      return write_delete_records(out_, read_delete_records(in_));
    case api::metadata:
      return write_metadata(out_, {}, read_metadata(in_));
    case api::describe_cluster:
      return answer_describe_cluster(in_, out_, {});
    case api::create_topics:
      return write_create_topics(out_, configured(read_create_topics(in_)));
    case api::create_partitions:
      return write_create_partitions(out_, read_create_partitions(in_));
    case api::delete_topics:
      return write_delete_topics(out_, read_delete_topics(in_));
    case api::describe_configs:
      return write_describe_configs(out_, configured(read_describe_configs(in_)));
    case api::alter_configs:
      return write_alter_configs(out_, configured(read_alter_configs(in_, alteration::replacing)));
    case api::incremental_alter_configs:
      return write_alter_configs(out_,
                                 configured(read_alter_configs(in_, alteration::incremental)));
    case api::api_versions:
      told_.is_refused = !answer_api_versions(header_, in_.rest());
      return;
    case api::sasl_handshake:
      return out_.text(in_.text());
    case api::sasl_authenticate:
      if (const auto given = read_plain_token(in_.bytes()))
        demand(!given->password.empty(), "a login by PLAIN has a secret");
      return in_.end_struct();
    default:
      return tool_api();
    }
  }

  void tool_api() {
    switch (header_.key) {
    case api::offset_for_leader_epoch:
      return write_epoch_ends(out_, read_epoch_ends(in_));
    case api::describe_acls:
      return answer_describe_acls(
          in_, out_, {}, {acl_of("shop", acl_operation::read, acl_resource::topic, "or*")});
    case api::create_acls:
      return answer_create_acls(in_, out_, {});
    case api::delete_acls:
      return answer_delete_acls(in_, out_, {});
    case api::describe_log_dirs:
      return write_log_dirs(
          out_, {.path = "/", .topics = read_named_partitions(in_).value_or(described_topics{})});
    case api::describe_producers:
      return write_producers(out_, read_named_partitions(in_).value_or(described_topics{}));
    default:
      return transaction_api();
    }
  }

  void transaction_api() {
    const auto key = header_.key;
    switch (key) {
    case api::init_producer_id:
    case api::add_offsets_to_txn:
    case api::end_txn:
      return write_transaction_response(key, out_, {}, read_transaction_request(key, in_).producer);
    case api::add_partitions_to_txn:
      return write_add_partitions(out_, read_transaction_request(key, in_).topics);
    case api::list_transactions:
      return write_list_transactions(out_, {}, read_list_transactions(in_), {});
    case api::describe_transactions:
      return write_describe_transactions(out_, read_describe_transactions(in_));
    default:
      return group_api();
    }
  }

  /// The body also stands for what members say of their topics, and for a group's record.
  void group_api() {
    for (const auto kind : {consumer_bytes::subscription, consumer_bytes::assignment})
      demand(topics_named_in(in_.rest(), kind).size() <= in_.rest().size(),
             "every topic takes a byte");
    std::string assignment{in_.rest()};
    remove_assigned(assignment, {{"orders", 0}});
    demand(assignment.size() <= in_.rest().size(), "an assignment only shrinks");
    if (const auto state = decode_group(in_.rest()))
      demand(decode_group(encode_group(*state)).has_value(),
             "a group's record can be written again");
    (void)read_group_request(header_.key, in_);
  }

  admin_message configured(admin_message message) {
    for (auto& each : message.resources) {
      const auto plan = plan_creation(each.changes, settings_form::current, {});
      if (!each.outcome.is_ok() || !plan.outcome.is_ok())
        continue;
      const auto retention = retention_in_effect(plan.settings, {});
      demand(retention.keep <= keep_for_ever &&
                 (retention.age.count() == 0 || retention.keep <= retention.age),
             "valid settings give a valid retention");
      each.configs = describe_topic_configs(plan.settings, {.min_in_sync = 1}, {});
    }
    return message;
  }

  void produce() {
    const auto message = read_produce(in_);
    for (const auto& topic : message.topics)
      for (const auto& each : topic.partitions)
        if (each.outcome.is_ok())
          store(each);
    write_produce(out_, message.topics);
  }

  static result<encoded_batch> fetched(const converted_batch& stored) {
    const offset_range all{{}, message_offset{stored.records}};
    return encode_records(
        stored.batch, {.visible = {&all, 1}, .bytes_max = 1u << 20, .compression = codec::none});
  }

  void store(const log_partition& partition) {
    const auto stored = convert(sealed(std::string{partition.records}), trial_limits);
    demand(stored || !convert(partition.records, trial_limits), "sealing spoils no batch");
    if (!stored)
      return;
    told_.records += stored->records;
    demand(stored->records == declared_records(partition), "a batch has the records it declares");
    const auto sent = fetched(*stored);
    if (!sent || sent->records != stored->records)
      return demand(false, "every stored record can be fetched");
    const auto again = convert(sent->bytes.view(), {1'000, 1u << 20, 2u << 20});
    const auto sent_again = again ? fetched(*again) : again.error();
    demand(sent_again && sent_again->bytes == sent->bytes,
           "fetched records can be produced unchanged");
  }

  const request_header& header_;
  reader in_;
  writer out_;
  request_trial told_;
};

} // namespace

std::string sealed(std::string batch) {
  writer out{{}};
  out.int32(static_cast<std::int32_t>(batch.size() - 12));
  batch.replace(8, 4, out.take());
  out.int32(static_cast<std::int32_t>(crc32c(std::string_view{batch}.substr(21))));
  return batch.replace(17, 4, out.take());
}

request_trial try_request(std::string_view frame) {
  const auto header = read_header(frame);
  const auto body = body_of(frame, header.format);
  if (!header.is_served() || !body)
    return {.is_refused = true};
  return trial{header, *body}.run();
}

} // namespace waybill::kafka::fuzz
