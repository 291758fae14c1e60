// The two forms in which Prometheus reads metrics: its own text form (0.0.4), and OpenMetrics 1.0.
// The latter can name a slow message beside its bucket. Everything is appended to one text. Pure.
#pragma once

#include "actors/figures/figures_board.hpp"
#include "actors/figures/histogram.hpp"

#include <cstdint>
#include <string>
#include <string_view>
#include <type_traits>

namespace waybill {

enum class text_form : std::uint8_t { prometheus, open_metrics };
enum class metric_kind : std::uint8_t { counter, gauge, histogram };

/// `name="value"`, with the value's quotes, backslashes and line ends escaped.
[[nodiscard]] std::string label(std::string_view name, std::string_view value);

/// The page shows points in time, not ages: a reader can subtract a fixed time from any clock.
[[nodiscard]] inline microseconds since_1970(wall_time at) { return at.time_since_epoch(); }

class metrics_text {
public:
  /// @param bytes the text's expected size
  metrics_text(text_form form, std::size_t bytes) : form_{form} { text_.reserve(bytes); }

  /// Begins a metric; the following samples belong to it. Each metric appears in one place, even
  /// without a value.
  /// @param name of a counter without its `_total`
  /// @param help a sentence, without quotes and backslashes
  void begin(std::string_view name, metric_kind kind, std::string_view help);

  /// @param labels as `label` makes them, with commas between; empty: none
  /// @param more further labels in the same form, put after `labels`
  void add(std::string_view labels, std::string_view more, std::uint64_t value);
  void add(std::string_view labels, std::uint64_t value) { add(labels, {}, value); }
  void add(std::uint64_t value) { add({}, {}, value); }
  /// In seconds; a point in time since 1970.
  void add(std::string_view labels, microseconds value);
  void add(std::string_view labels, double value);

  /// A whole metric that has one sample, without labels.
  template <class Value>
  void one(std::string_view name, metric_kind kind, std::string_view help, Value value) {
    begin(name, kind, help);
    if constexpr (std::is_same_v<Value, microseconds>)
      add({}, value);
    else
      add(std::uint64_t{value});
  }

  template <const auto& Ends>
  void add(std::string_view labels, const histogram<Ends>& what,
           const slow_examples* examples = nullptr) {
    std::uint64_t below = 0;
    for (std::size_t i = 0; i < what.counts.size(); ++i) {
      below += what.counts[i];
      add_bucket(labels, i < Ends.size() ? Ends[i] : -1, below);
      if (examples && form_ == text_form::open_metrics)
        add_example((*examples)[i]);
      text_ += '\n';
    }
    add_sum(labels, below, what.sum);
  }

  /// The whole text. Nothing may be added behind it.
  [[nodiscard]] std::string finish() &&;

private:
  void begin_sample(std::string_view suffix, std::string_view labels, std::string_view more);
  void add_bucket(std::string_view labels, std::int64_t end, std::uint64_t below);
  void add_example(const std::optional<slow_example>& what);
  void add_sum(std::string_view labels, std::uint64_t count, std::uint64_t sum);
  void number(std::uint64_t value);
  void seconds(std::uint64_t value);

  text_form form_;
  std::string text_;
  std::string name_;        ///< of the metric
  std::string_view suffix_; ///< of its samples
};

} // namespace waybill
