// CAF 0.17 dereferences a null pointer to the empty arguments of `spawn(function)`. That aborts
// wherever libstdc++ has its assertions, as in every build without optimisation.
#pragma once

#include <caf/behavior.hpp>
#include <caf/detail/init_fun_factory.hpp>

#include <memory>
#include <tuple>
#include <utility>

namespace caf::detail {

template <class Self, class Function, bool ReturnsBehavior, bool TakesSelf>
class init_fun_factory_helper<Self, Function, std::shared_ptr<std::tuple<>>, ReturnsBehavior,
                              TakesSelf>
    final : public init_fun_factory_helper_base {
public:
  init_fun_factory_helper(Function function, const std::shared_ptr<std::tuple<>>& /*arguments*/)
      : function_(std::move(function)) {}

  behavior operator()(local_actor* self) override {
    if (hook_ != nullptr)
      hook_(self);
    if constexpr (ReturnsBehavior) {
      auto made = call(self);
      return std::move(made.unbox());
    } else {
      call(self);
      return {};
    }
  }

private:
  auto call([[maybe_unused]] local_actor* self) {
    if constexpr (TakesSelf)
      return function_(static_cast<Self*>(self));
    else
      return function_();
  }

  Function function_;
};

} // namespace caf::detail
