// Goes from the newest base to the oldest, because each names the last file of the one before.
#include "apps/waybill/backup/backup_verify.hpp"

#include "apps/waybill/audit/receipts_input.hpp"
#include "apps/waybill/backup/archive_writer.hpp"
#include "apps/waybill/backup/base_check.hpp"
#include "apps/waybill/common/output.hpp"
#include "apps/waybill/common/signals.hpp"

#include <array>
#include <atomic>
#include <deque>

namespace waybill::cli {

namespace {

constexpr std::array<std::string_view, 4> archive_verdict_names{"not-in-backup", "different",
                                                                "settled", "in-backup"};

json time_or_null(wall_time time) { return time == wall_time{} ? json{} : json(iso_time(time)); }

class backup_verifier {
public:
  backup_verifier(context& c, const backup_verify_options& options) : c_{c}, options_{options} {}

  status run() {
    const auto bases = bases_to_read(options_.directory);
    if (!bases)
      throw client_error{bases.error()};
    if (!options_.receipts.empty())
      read_receipts(options_.receipts, [this](std::string_view text) { add_receipt(text); });
    base_index following;
    for (auto folder = bases->rbegin(); folder != bases->rend(); ++folder) {
      if (std::next(folder) == bases->rend() && is_expiring(*folder))
        break;
      check_follows(following.follows, *folder);
      base_reader base{*folder};
      verify_base(base, base.load(&following));
      following.follows = base.index().follows;
    }
    receipts_.for_each([this](const receipt& each, archive_verdict verdict, std::string_view base) {
      const bool is_proved = verdict >= archive_verdict::settled;
      proved_ += is_proved ? 1 : 0;
      if (!is_proved || !options_.quiet)
        show_verdict(to_string(each), archive_verdict_names[static_cast<std::size_t>(verdict)],
                     base);
    });
    print(pending_);
    return conclude();
  }

private:
  /// An object store's retention rule removes the oldest base file by file.
  bool is_expiring(const std::filesystem::path& oldest) {
    std::error_code unknown;
    if (reached_ == wall_time{} || std::filesystem::exists(oldest / archive_file_name(1), unknown))
      return false;
    c_.err.note("Base " + oldest.filename().string() +
                " is skipped: its first files have expired, and a newer base is complete.");
    return true;
  }

  /// `--keep` removes the bases after one that has diverged.
  void check_follows(const file_link& follows, const std::filesystem::path& older) {
    if (follows.number == 0 || follows.base <= older.filename() ||
        read_marker(older, diverged_marker) > 0)
      return;
    missing_base_ = "the base after it, " + follows.base + ", is missing";
  }

  void add_receipt(std::string_view text) {
    ++asked_;
    if (const auto parsed = parse_receipt(text))
      receipts_.add(*parsed);
    else
      show_verdict(printable(text, 400), "no-receipt", {});
  }

  void show_verdict(const std::string& text, std::string_view verdict, std::string_view base) {
    if (c_.json_wanted) {
      pending_ += json_line({{"receipt", text}, {"verdict", verdict}, {"base", base}});
    } else {
      pending_.append(verdict).append(15 - verdict.size(), ' ').append(text);
      if (!base.empty() && base != names_.front())
        pending_.append("  in the older base ").append(base);
      pending_ += '\n';
    }
    if (pending_.size() > 64 * 1024)
      print(std::exchange(pending_, {}));
  }

  void verify_base(base_reader& base, const result<void>& loaded) {
    const auto& index = base.index();
    const auto& name = names_.emplace_back(
        index.last.number > 0 ? index.last.base : base.folder().filename().string());
    auto found = [&] {
      std::atomic<std::uint64_t> done = 0;
      const progress shown{c_.err, [&] {
                             return name + ": " + human_bytes(static_cast<double>(done)) + " of " +
                                    human_bytes(static_cast<double>(index.bytes)) + " checked";
                           }};
      return check_base(base, name, receipts_, [&done](std::size_t bytes) -> result<void> {
        done += bytes;
        if (stop_signal::requested())
          return failure{ec::stopping, "Interrupted: the backup was not verified."};
        return {};
      });
    }();
    if (!found)
      throw client_error{found.error()};
    if (!loaded)
      found->faults.insert(found->faults.begin(), loaded.error().detail);
    note_damage(base.folder(), found->faults.size());
    if (found->faults.empty())
      reached_ = std::max(reached_, index.reached);
    if (!missing_base_.empty())
      found->faults.push_back(std::exchange(missing_base_, {}));
    faults_ += found->faults.size();
    show_base(name, index, *found);
  }

  void show_base(const std::string& name, const base_index& index, const base_findings& found) {
    std::vector<std::string> deleted;
    for (const auto& [id, topic] : index.topics)
      if (topic.deleted != wall_time{})
        deleted.push_back(topic.name);
    auto text = "Base " + name + ": " + counted(index.last.number, "file") + ", " +
                human_bytes(static_cast<double>(index.bytes)) + ", " +
                counted(index.topics.size(), "topic") + ", " + counted(found.messages, "message") +
                (index.reached == wall_time{} ? "; incomplete.\n"
                                              : "; complete from " + iso_time(index.completed) +
                                                    " to " + iso_time(index.reached) + ".\n");
    if (!deleted.empty())
      text += "  Deleted topics: " + printable(joined(deleted, ", "), 400) + "\n";
    json gaps = json::array();
    for (const auto& [id, partition] : index.partitions)
      for (const auto& [from, until] : partition.late_gaps) {
        const auto& topic = index.topics.at(id.topic).name;
        gaps.push_back({{"topic", topic},
                        {"partition", id.number},
                        {"from", iso_time(from)},
                        {"until", time_or_null(until)}});
        text += "  Gap in " + partition_text(topic, id.number) + " after " + iso_time(from) +
                (until == wall_time{} ? "" : " until " + iso_time(until)) + "\n";
      }
    for (const auto& fault : found.faults)
      text += "  FAULT: " + printable(fault, 1'000) + "\n";
    answer(c_,
           {{"base", name},
            {"files", index.last.number},
            {"bytes", index.bytes},
            {"topics", index.topics.size()},
            {"messages", found.messages},
            {"audited_partitions", found.audited},
            {"complete_from", time_or_null(index.completed)},
            {"reached", time_or_null(index.reached)},
            {"deleted_topics", deleted},
            {"gaps", gaps},
            {"faults", found.faults}},
           text);
  }

  status conclude() {
    const bool has_receipts = !options_.receipts.empty();
    const bool is_good = faults_ == 0 && reached_ != wall_time{} && proved_ == asked_ &&
                         (asked_ > 0 || !has_receipts);
    std::string text = faults_ > 0 ? "The backup is damaged: " + counted(faults_, "fault") +
                                         ". `waybill backup run` does not continue a damaged base."
                       : reached_ == wall_time{}
                           ? "The backup is incomplete: continue it with `waybill backup run`."
                           : "The backup is intact up to " + iso_time(reached_) + ".";
    if (has_receipts)
      text +=
          " " + counted(proved_, "receipt") + " verified, " + grouped(asked_ - proved_) + " not.";
    if (has_receipts && asked_ == 0)
      text += " `" + options_.receipts + "` contains no receipt.";
    answer(c_,
           {{"ok", is_good},
            {"fault_count", faults_},
            {"reached", time_or_null(reached_)},
            {"verified", proved_},
            {"not_verified", asked_ - proved_}},
           text + "\n");
    return is_good ? status::done : status::failed;
  }

  context& c_;
  const backup_verify_options& options_;
  std::deque<std::string> names_; ///< of the bases, the newest first; `receipts_` points into them
  archived_receipts receipts_;
  std::uint64_t asked_ = 0, proved_ = 0, faults_ = 0;
  wall_time reached_{}; ///< by a base without faults
  std::string pending_;
  std::string missing_base_; ///< a fault for the next base that is verified
};

} // namespace

status verify_backup(context& c, const backup_verify_options& options) {
  return backup_verifier{c, options}.run();
}

} // namespace waybill::cli
