// Gathers lines, and writes them into an outbox with one commit.
#include "apps/waybill/tables/outbox_sender.hpp"

#include "apps/waybill/tables/database_arguments.hpp"

namespace waybill::cli {

namespace {

constexpr std::size_t commit_lines_max = 1'000, commit_bytes_max = 1 << 20;
/// A slow input that is never silent must not keep its lines in memory.
constexpr milliseconds gathering_at_most{200};
constexpr milliseconds usual_flush{5'000};

class into_outbox final : public line_sender {
public:
  into_outbox(context& c, const publish_settings& s, envelope e, std::shared_ptr<send_state> state,
              std::optional<outbox_state>& left)
      : s_{s}, envelope_{std::move(e)}, state_{std::move(state)}, left_{left},
        depot_{c.connect_later()} {
    if (const auto why = name_of_something().check(s.topic); !why.empty())
      throw client_error{{ec::bad_name, why + "."}};
    const auto where = database_from(s.outbox, missing_file::make, s.db_options);
    auto options = noting_options(c);
    options.bytes_max = s.bytes_max.value_or(options.bytes_max);
    if (s.flush == milliseconds{0})
      box_.emplace(where, options);
    else
      box_.emplace(depot_, where, options);
  }

  void send(numbered_line line) override {
    if (lines_.empty())
      since_ = std::chrono::steady_clock::now();
    lines_.push_back({line.number, {}, line.newline});
    messages_.push_back(message_of(envelope_, std::move(line)));
    bytes_ += messages_.back().body.size();
    if (lines_.size() >= commit_lines_max || bytes_ >= commit_bytes_max ||
        std::chrono::steady_clock::now() - since_ >= gathering_at_most)
      finish();
  }

  void idle() override { finish(); }

  void finish() override {
    if (lines_.empty())
      return;
    try {
      box_->send_all(s_.topic, messages_);
      for (const auto& each : lines_)
        state_->log.settle(each.number, {fate::confirmed, {}, {}, each.newline});
    } catch (const client_error& e) {
      state_->stop({e.code(), e.what()});
      for (std::size_t i = 0; i < lines_.size(); ++i)
        state_->give_up({lines_[i].number, std::move(messages_[i].body), lines_[i].newline},
                        e.as_failure());
    }
    lines_.clear();
    messages_.clear();
    bytes_ = 0;
  }

  void ended() override {
    if (!state_->stopped())
      left_ = flush_outbox(*box_, s_.flush.value_or(usual_flush));
  }

private:
  const publish_settings& s_;
  const envelope envelope_;
  const std::shared_ptr<send_state> state_;
  std::optional<outbox_state>& left_;
  client depot_;
  std::optional<outbox> box_;
  std::vector<numbered_line> lines_; ///< without their bodies, which are in `messages_`
  std::vector<outgoing_message> messages_;
  std::size_t bytes_ = 0;
  std::chrono::steady_clock::time_point since_;
};

} // namespace

std::unique_ptr<line_sender> outbox_sender(context& c, const publish_settings& s, envelope e,
                                           std::shared_ptr<send_state> state,
                                           std::optional<outbox_state>& left) {
  return std::make_unique<into_outbox>(c, s, std::move(e), std::move(state), left);
}

} // namespace waybill::cli
