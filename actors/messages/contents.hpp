// How CAF holds the elements of a message that contains one of Waybill's types, and the handlers of
// an actor that has many.
//
// CAF's own `tuple_vals_impl` instantiates some seventy functions for every combination of element
// types, twice. This specialisation has the same behaviour, members and virtual table, but works
// through a table of operations for each element type, which all combinations share. It depends on
// the internals of CAF 0.17.6, the only version that the build accepts.
#pragma once

#include <caf/all.hpp>

#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

static_assert(CAF_VERSION == 1706, "compare this file with caf/detail/tuple_vals.hpp");

namespace waybill {

/// Never defined. Argument-dependent lookup finds it for the types of this namespace and for
/// templates of them, so messages that CAF's compiled library knows are left alone.
void accept_waybill_type(const void* value);

/// What CAF may do with one element of a message.
struct element_operations {
  std::string (*stringify)(void* element);
  caf::type_erased_value_ptr (*copy)(void* element);
  caf::error (*load)(void* element, caf::deserializer& source);
  caf::error (*save)(void* element, caf::serializer& sink);
};

template <class T>
inline constexpr element_operations operations_of_element{
    [](void* element) {
      std::string text;
      caf::detail::stringification_inspector{text}(*static_cast<T*>(element));
      return text;
    },
    [](void* element) { return caf::make_type_erased_value<T>(*static_cast<T*>(element)); },
    [](void* element, caf::deserializer& source) -> caf::error {
      return source(*static_cast<T*>(element));
    },
    [](void* element, caf::serializer& sink) -> caf::error {
      return sink(*static_cast<T*>(element));
    }};

class handler_list : public caf::detail::behavior_impl {
protected:
  /// Takes ownership.
  [[gnu::noinline]] void add(caf::match_case* handler) {
    owned_.emplace_back(handler);
    cases_.push_back({handler->type_token(), handler});
    begin_ = cases_.data();
    end_ = begin_ + cases_.size();
  }

private:
  std::vector<std::unique_ptr<caf::match_case>> owned_;
  std::vector<caf::match_case_info> cases_;
};

} // namespace waybill

namespace caf::detail {

template <class T>
concept waybill_element = requires(const T* value) {
  accept_waybill_type(value);
};

template <class Base, class... Ts>
requires(waybill_element<Ts> || ...) class tuple_vals_impl<Base, Ts...> : public Base {
public:
  using data_type = std::tuple<Ts...>;

  tuple_vals_impl(const tuple_vals_impl&) = default;
  template <class... Values>
  tuple_vals_impl(Values&&... values) // NOLINT(bugprone-forwarding-reference-overload): as in CAF
      : data_(std::forward<Values>(values)...), types_{{make_rtti_pair<Ts>()...}} {}

  data_type& data() { return data_; }
  [[nodiscard]] const data_type& data() const { return data_; }

  // In CAF's order, which decides the layout of the virtual table.
  [[nodiscard]] std::size_t size() const noexcept override { return sizeof...(Ts); }
  [[nodiscard]] const void* get(std::size_t at) const noexcept override { return element(at); }
  void* get_mutable(std::size_t at) override { return element(at); }
  [[nodiscard]] std::string stringify(std::size_t at) const override {
    return operations[bounded(at)]->stringify(element(at));
  }
  using Base::copy;
  [[nodiscard]] type_erased_value_ptr copy(std::size_t at) const override {
    return operations[bounded(at)]->copy(element(at));
  }
  error load(std::size_t at, deserializer& source) override {
    return operations[bounded(at)]->load(element(at), source);
  }
  [[nodiscard]] std::uint32_t type_token() const noexcept override {
    return make_type_token<Ts...>();
  }
  [[nodiscard]] rtti_pair type(std::size_t at) const noexcept override { return types_[at]; }
  error save(std::size_t at, serializer& sink) const override {
    return operations[bounded(at)]->save(element(at), sink);
  }

private:
  static constexpr const waybill::element_operations* operations[] = {
      &waybill::operations_of_element<Ts>...};

  /// CAF takes a position beyond the end for the last one.
  static constexpr std::size_t bounded(std::size_t at) noexcept {
    return at < sizeof...(Ts) ? at : sizeof...(Ts) - 1;
  }
  /// Not const, because CAF's inspectors take mutable references even to read.
  template <std::size_t... Positions>
  [[nodiscard]] void* element(std::size_t at, std::index_sequence<Positions...>) const noexcept {
    const void* const all[] = {&std::get<Positions>(data_)...};
    return const_cast<void*>(all[bounded(at)]);
  }
  [[nodiscard]] void* element(std::size_t at) const noexcept {
    return element(at, std::index_sequence_for<Ts...>{});
  }

  data_type data_;
  std::array<rtti_pair, sizeof...(Ts)> types_;
};

/// CAF's own keeps the handlers in a `std::tuple`, whose cost to compile grows with the square of
/// their number. The few handlers of a response stay there, and so need no allocation of their own.
template <class... Cases>
requires(sizeof...(Cases) > 8 && !(is_timeout_definition<Cases>::value ||
                                   ...)) class default_behavior_impl<std::tuple<Cases...>>
    : public waybill::handler_list {
public:
  template <class... Handlers>
  explicit default_behavior_impl(Handlers&&... handlers) {
    (add(new Cases{std::forward<Handlers>(handlers)}), ...);
  }
};

} // namespace caf::detail
