// A group's policy, and durations, to Cap'n Proto and back. For the codecs of records alone.
#pragma once

#include "storage/model/records_leaves.hpp"

#include <cmath>
#include <limits>

namespace waybill::detail {

inline std::uint64_t span_of(milliseconds m) { return static_cast<std::uint64_t>(m.count()); }

inline milliseconds milliseconds_of(std::uint64_t span) {
  if (span > static_cast<std::uint64_t>(std::numeric_limits<milliseconds::rep>::max()))
    throw bad_content{"a duration is too long"};
  return milliseconds{static_cast<milliseconds::rep>(span)};
}

inline double finite(double x) {
  if (!std::isfinite(x))
    throw bad_content{"a factor is not a number"};
  return x;
}

inline overflow_mode overflow_of(std::uint8_t number) {
  if (number > 2)
    throw bad_content{"overflow mode " + std::to_string(number) + " is not known here"};
  return static_cast<overflow_mode>(number);
}

inline std::optional<std::uint64_t> length_limit_of(std::int64_t number) {
  if (number < 0)
    return std::nullopt;
  return static_cast<std::uint64_t>(number);
}

inline void put(format::Policy::Builder out, const group_policy& p) {
  out.setLeaseMs(span_of(p.lease));
  out.setAttemptsMax(p.attempts_max);
  out.setDelayMs(span_of(p.delay));
  out.setFactor(p.factor);
  out.setDelayMaxMs(span_of(p.delay_max));
  out.setJitter(p.jitter);
  out.setOrdered(p.ordered);
  if (!p.filter.empty())
    out.setFilter(text_of(p.filter));
  out.setExpiresMs(span_of(p.expires));
  if (p.max_length)
    out.setMaxLength(static_cast<std::int64_t>(*p.max_length));
  if (p.max_bytes)
    out.setMaxBytes(static_cast<std::int64_t>(*p.max_bytes));
  out.setOverflow(static_cast<std::uint8_t>(p.overflow));
  out.setPriorities(static_cast<std::uint8_t>(p.priorities));
  out.setSingleActive(p.single_active);
  out.setFailForMs(span_of(p.fail_for));
  out.setByOffsets(p.kind == group_kind::offsets);
  out.setStrictFilter(p.has_strict_filter);
  out.setClaimsNothing(p.claims_nothing);
}

inline group_policy take(format::Policy::Reader in) {
  return {.lease = milliseconds_of(in.getLeaseMs()),
          .attempts_max = in.getAttemptsMax(),
          .delay = milliseconds_of(in.getDelayMs()),
          .factor = finite(in.getFactor()),
          .delay_max = milliseconds_of(in.getDelayMaxMs()),
          .jitter = finite(in.getJitter()),
          .ordered = in.getOrdered(),
          .filter = string_of(in.getFilter()),
          .expires = milliseconds_of(in.getExpiresMs()),
          .max_length = length_limit_of(in.getMaxLength()),
          .max_bytes = length_limit_of(in.getMaxBytes()),
          .overflow = overflow_of(in.getOverflow()),
          .priorities = in.getPriorities(),
          .single_active = in.getSingleActive(),
          .fail_for = milliseconds_of(in.getFailForMs()),
          .kind = in.getByOffsets() ? group_kind::offsets : group_kind::leases,
          .has_strict_filter = in.getStrictFilter(),
          .claims_nothing = in.getClaimsNothing()};
}

} // namespace waybill::detail
