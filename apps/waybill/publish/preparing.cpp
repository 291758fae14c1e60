// Finds each line's transaction id, and prepares the line.
#include "apps/waybill/publish/preparing.hpp"

#include "net/admin/transactions.hpp"

namespace waybill::cli {

namespace {

/// A string, or a whole number as its digits. A fraction may not come back as it was written.
result<std::string> id_in_json(const std::string& line, const std::string& field) {
  const auto top_level_only = [](int depth, json::parse_event_t, json&) { return depth <= 1; };
  const auto object = try_parse_json(line, top_level_only);
  if (!object.is_object())
    return failure{ec::bad_argument, "it is not a JSON object, which --id-field requires"};
  const auto found = object.find(field);
  if (found == object.end() || !(found->is_string() || found->is_number_integer()))
    return failure{ec::bad_argument, "it has no field `" + printable(field, 80) +
                                         "` with a string or a whole number"};
  return found->is_string() ? found->get<std::string>() : found->dump();
}

class prepare_sender final : public line_sender {
public:
  prepare_sender(producer p, envelope e, std::shared_ptr<send_state> state, prepare_settings s)
      : producer_{std::move(p)}, envelope_{std::move(e)}, state_{std::move(state)}, s_{std::move(
                                                                                        s)} {}

  void send(numbered_line line) override {
    auto name = name_of(line);
    if (!name)
      return state_->give_up(std::move(line), name.error());
    auto done = settle_when_done(state_, line);
    producer_.prepare_async(*std::move(name), message_of(envelope_, std::move(line)),
                            std::move(done));
  }
  void idle() override {}
  void finish() override { producer_.flush(); }

private:
  [[nodiscard]] result<transaction_name> name_of(const numbered_line& line) const {
    auto text = *s_.name;
    if (s_.id_from_key)
      text.append("/").append(envelope_.key_of(line));
    if (!s_.id_field.empty()) {
      const auto id = id_in_json(line.body, s_.id_field);
      if (!id)
        return id.error();
      text.append("/").append(*id);
    }
    if (auto name = parse_transaction_name(text))
      return *std::move(name);
    return failure{
        ec::bad_argument,
        "its transaction id must have 1 to 128 bytes of UTF-8, without control characters"};
  }

  producer producer_;
  envelope envelope_;
  std::shared_ptr<send_state> state_;
  prepare_settings s_;
};

} // namespace

void add_prepare_options(command_spec& command, prepare_settings& s) {
  auto* prepare = command
                      .add_option("--prepare", s.name,
                                  "Prepare transactional messages, and print their receipts")
                      ->type_name("GROUP[/ID]");
  for (const auto* other : {"--producer", "--outbox", "--deliver-at", "--expires"})
    prepare->excludes(other);
  auto* field =
      command.add_option("--id-field", s.id_field, "Take each transaction id from this JSON field")
          ->type_name("NAME")
          ->needs(prepare)
          ->excludes("--csv");
  command.add_flag("--id-from-key", s.id_from_key, "Use each message's key as its transaction id")
      ->needs(prepare)
      ->excludes(field);
}

void check(const prepare_settings& s) {
  if (!s.name)
    return;
  const auto given = ", not `" + printable(*s.name, 80) + "`.";
  if (!s.has_own_ids() && !parse_transaction_name(*s.name))
    throw usage_error{"--prepare must be " + std::string{transaction_name_syntax} + given +
                      " With --id-field or --id-from-key, each line has its own id."};
  if (s.has_own_ids() &&
      (s.name->find('/') != std::string::npos || !parse_transaction_name(*s.name + "/id")))
    throw usage_error{"With --id-field or --id-from-key, --prepare must be only a producer group, "
                      "of 1 to 128 bytes of text without a slash" +
                      given};
}

std::unique_ptr<line_sender>
preparing_sender(producer p, envelope e, std::shared_ptr<send_state> state, prepare_settings s) {
  return std::make_unique<prepare_sender>(std::move(p), std::move(e), std::move(state),
                                          std::move(s));
}

void print_receipts(const context& c, const std::vector<outcome>& some) {
  std::string lines;
  for (const auto& each : some) {
    if (!c.json_wanted)
      lines += receipts_line(each);
    else if (each.what == fate::given_up)
      lines += json_line({{"receipt", nullptr}, {"code", each.text}});
    else
      lines += json_line({{"receipt", each.text}});
  }
  print(lines);
}

} // namespace waybill::cli
