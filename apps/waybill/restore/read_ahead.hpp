// Reads and checks a restore's next sections on other threads, while the present ones are synced.
#pragma once

#include "apps/waybill/backup/archive_reader.hpp"

#include <deque>
#include <future>

namespace waybill::cli::restoring {

class read_ahead final : public base_source {
public:
  /// @param base outlives this
  explicit read_ahead(base_reader& base) : base_{base} {}

  /// Once this is set, only the sections that it accepts are visited. They must hold entries.
  std::function<bool(const archive_section&)> is_wanted;

  [[nodiscard]] const base_index& index() const override { return base_.index(); }
  [[nodiscard]] result<void> for_each_section(const section_visitor& visit) override;
  /// @pre that section is being visited
  [[nodiscard]] result<std::vector<entry>> read_entries(const archive_section& section,
                                                        const section_ref& where) override;
  [[nodiscard]] result<checkpoint> read_checkpoint(const archived_state& state) override {
    return noted(base_.read_checkpoint(state));
  }
  [[nodiscard]] result<std::vector<letter_change>> read_letters(const section_ref& where) override {
    return noted(base_.read_letters(where));
  }
  /// Whether a section could not be read.
  [[nodiscard]] bool has_failed() const { return has_failed_; }

private:
  struct queued_section {
    archive_section section;
    section_ref where;
    std::future<result<std::vector<entry>>> entries{}; ///< not valid: too small for a thread
  };
  [[nodiscard]] result<void> visit_oldest(const section_visitor& visit);
  template <class T>
  [[nodiscard]] result<T> noted(result<T> read) {
    has_failed_ = has_failed_ || !read;
    return read;
  }

  base_reader& base_;
  std::deque<queued_section> queue_;
  std::size_t queued_bytes_ = 0;
  bool has_failed_ = false;
};

} // namespace waybill::cli::restoring
