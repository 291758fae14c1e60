// The states come first, because an audit needs its basis before the entries.
#include "apps/waybill/backup/base_check.hpp"

#include "actors/rules/books/ledger.hpp"

#include <algorithm>
#include <set>

namespace waybill::cli {

namespace {

constexpr std::size_t base_faults_max = 1'000;

/// The last entry that a restore can reach.
log_index restorable_end(const shipped_log& log) {
  const auto gap = std::ranges::find_if(
      log.gaps(), [&](const dropped_range& each) { return each.entries.last > log.state(); });
  return gap == log.gaps().end() ? log.end().at.index : log_index{gap->entries.first.value - 1};
}

class base_checker {
public:
  base_checker(base_reader& base, std::string_view name, archived_receipts& receipts)
      : base_{base}, index_{base.index()}, name_{name}, receipts_{receipts} {}

  result<base_findings> run(const std::function<result<void>(std::size_t)>& on_read) {
    for (const auto& [id, partition] : index_.partitions) {
      checks_[id].restorable = restorable_end(partition.log);
      for (const auto& state : partition.states)
        check_state(id, partition, state);
    }
    for (const auto& catalog : index_.catalogs)
      is_read(base_.read_catalog(catalog));
    const auto walked =
        base_.for_each_section([&](const archive_section& section, const section_ref& where) {
          if (section.kind == section_kind::entries)
            check_entries(section, where);
          else
            is_read(base_.read(where));
          return on_read(section.bytes);
        });
    if (!walked)
      return walked.error();
    for (auto& [id, check] : checks_)
      close_audit(id, check);
    found_.faults.assign(faults_.begin(), faults_.end());
    return found_;
  }

private:
  struct partition_check {
    log_index restorable;
    std::optional<auditor> audit; ///< none after damage, which would only be reported again
  };

  void add_fault(std::string text) {
    if (faults_.size() < base_faults_max)
      faults_.insert(std::move(text));
  }

  template <class T>
  bool is_read(const result<T>& outcome) {
    if (!outcome)
      add_fault(outcome.error().detail);
    return static_cast<bool>(outcome);
  }

  [[nodiscard]] const std::string& topic_of(partition_id id) const {
    return index_.topics.at(id.topic).name;
  }

  void check_state(partition_id id, const archived_partition& partition,
                   const archived_state& state) {
    auto read = base_.read_checkpoint(state);
    if (!is_read(read))
      return;
    if (partition.log.lacks_for(*read))
      add_fault(partition_text(topic_of(id), id.number) + ": the state at entry " +
                std::to_string(state.at.at.index.value) + " needs messages that are missing");
    auto& audit = checks_[id].audit;
    std::set<std::pair<std::string, message_offset>> trashed; // no group holds these
    for (const auto& item : read->state.trash.items)
      for (const auto& range : item.dead_letters)
        for (auto offset = range.first; offset < range.end; offset = after(offset))
          trashed.emplace(item.label.group, offset);
    if (&state == &partition.states.back()) {
      auto gaps = partition.log.gaps_up_to(state.at.at.index);
      receipts_.found_gaps(name_, topic_of(id), id.number, gaps, read->state.epochs);
      audit.emplace(audit_basis{topic_of(id), id, std::move(read->state), {}}, std::move(gaps));
    }
    for (const auto& where : state.letters) {
      const auto letters = base_.read_letters(where);
      if (!is_read(letters))
        audit.reset();
      if (!audit)
        continue;
      for (const auto& letter : *letters)
        if (const auto* put = std::get_if<dead_letter_put>(&letter);
            put && put->group != rollback_pages_group &&
            !trashed.contains({put->group, put->letter.offset}))
          audit->dead_letter(put->group, put->letter.offset);
    }
  }

  void check_entries(const archive_section& section, const section_ref& where) {
    const auto known = checks_.find(section.partition);
    if (known == checks_.end()) // the file was replaced after the index was loaded
      return add_fault("`" + archive_file_name(where.file) + "` changed while it was checked");
    auto& check = known->second;
    const auto entries = base_.read_entries(section, where);
    if (!is_read(entries)) {
      check.audit.reset();
      return;
    }
    for (const auto& each : *entries) {
      found_.messages += each.message_count;
      if (check.audit)
        check.audit->entry(each);
      if (!receipts_.empty() && each.index <= check.restorable)
        receipts_.found(name_, topic_of(section.partition), each);
    }
  }

  void close_audit(partition_id id, partition_check& check) {
    if (!check.audit)
      return;
    ++found_.audited;
    const auto books = check.audit->close();
    for (const auto& fault : books.faults)
      add_fault(fault);
    if (!books.balances && books.faults.empty())
      add_fault(partition_text(topic_of(id), id.number) + ": the books do not balance at entry " +
                std::to_string(books.at.index.value));
  }

  base_reader& base_;
  const base_index& index_;
  std::string_view name_;
  archived_receipts& receipts_;
  std::map<partition_id, partition_check> checks_;
  std::set<std::string> faults_; ///< a section may be read twice
  base_findings found_;
};

} // namespace

result<base_findings> check_base(base_reader& base, std::string_view name,
                                 archived_receipts& receipts,
                                 const std::function<result<void>(std::size_t bytes)>& on_read) {
  return base_checker{base, name, receipts}.run(on_read);
}

} // namespace waybill::cli
