// Writes the lines of both text forms. Sources: prometheus.io, "Exposition formats"; the
// OpenMetrics specification 1.0.0.
#include "actors/figures/metrics_text.hpp"

#include <array>
#include <charconv>

namespace waybill {

namespace {

std::string_view name_of(metric_kind kind) {
  switch (kind) {
  case metric_kind::counter:
    return "counter";
  case metric_kind::gauge:
    return "gauge";
  case metric_kind::histogram:
    return "histogram";
  }
  return "unknown";
}

} // namespace

std::string label(std::string_view name, std::string_view value) {
  std::string made{name};
  made += "=\"";
  for (const char each : value) {
    if (each == '\n') {
      made += "\\n";
      continue;
    }
    if (each == '"' || each == '\\')
      made += '\\';
    made += each;
  }
  return made += '"';
}

void metrics_text::begin(std::string_view name, metric_kind kind, std::string_view help) {
  name_ = name;
  suffix_ = kind == metric_kind::counter ? "_total" : "";
  const auto told = form_ == text_form::prometheus ? suffix_ : std::string_view{};
  for (const auto piece : {std::string_view{"# HELP "}, name, told, std::string_view{" "}, help,
                           std::string_view{"\n# TYPE "}, name, told, std::string_view{" "},
                           name_of(kind), std::string_view{"\n"}})
    text_ += piece;
}

void metrics_text::begin_sample(std::string_view suffix, std::string_view labels,
                                std::string_view more) {
  text_ += name_;
  text_ += suffix;
  if (!labels.empty() || !more.empty()) {
    text_ += '{';
    text_ += labels;
    if (!labels.empty() && !more.empty())
      text_ += ',';
    text_ += more;
    text_ += '}';
  }
  text_ += ' ';
}

void metrics_text::add(std::string_view labels, std::string_view more, std::uint64_t value) {
  begin_sample(suffix_, labels, more);
  number(value);
  text_ += '\n';
}

void metrics_text::add(std::string_view labels, microseconds value) {
  begin_sample(suffix_, labels, {});
  seconds(static_cast<std::uint64_t>(value.count()));
  text_ += '\n';
}

void metrics_text::add(std::string_view labels, double value) {
  begin_sample(suffix_, labels, {});
  std::array<char, 32> digits{};
  const auto end = std::to_chars(digits.data(), digits.data() + digits.size(), value).ptr;
  text_.append(digits.data(), end);
  text_ += '\n';
}

/// @param end microseconds; -1: none
void metrics_text::add_bucket(std::string_view labels, std::int64_t end, std::uint64_t below) {
  text_ += name_;
  text_ += "_bucket{";
  text_ += labels;
  text_ += labels.empty() ? "le=\"" : ",le=\"";
  if (end < 0)
    text_ += "+Inf";
  else
    seconds(static_cast<std::uint64_t>(end));
  text_ += "\"} ";
  number(below);
}

void metrics_text::add_example(const std::optional<slow_example>& what) {
  if (!what)
    return;
  text_ += " # {" + label("message", what->message) + "} ";
  seconds(static_cast<std::uint64_t>(what->took.count()));
  text_ += ' ';
  seconds(static_cast<std::uint64_t>(microseconds{what->at.time_since_epoch()}.count()));
}

void metrics_text::add_sum(std::string_view labels, std::uint64_t count, std::uint64_t sum) {
  begin_sample("_sum", labels, {});
  seconds(sum);
  text_ += '\n';
  begin_sample("_count", labels, {});
  number(count);
  text_ += '\n';
}

void metrics_text::number(std::uint64_t value) {
  std::array<char, 20> digits{};
  const auto end = std::to_chars(digits.data(), digits.data() + digits.size(), value).ptr;
  text_.append(digits.data(), end);
}

/// `0.00025`, `1.0`: exact, and written in one way, so that a bucket keeps its name.
void metrics_text::seconds(std::uint64_t value) {
  constexpr std::uint64_t second = 1'000'000;
  number(value / second);
  std::array<char, 7> part{'.', '0', '0', '0', '0', '0', '0'};
  auto rest = value % second;
  for (std::size_t i = part.size() - 1; i > 0; --i, rest /= 10)
    part[i] = static_cast<char>('0' + rest % 10);
  auto size = part.size();
  while (size > 2 && part[size - 1] == '0')
    --size;
  text_.append(part.data(), size);
}

std::string metrics_text::finish() && {
  if (form_ == text_form::open_metrics)
    text_ += "# EOF\n";
  return std::move(text_);
}

} // namespace waybill
