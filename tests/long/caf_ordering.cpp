// Preloaded into a node under ThreadSanitizer, which cannot see the atomics inside CAF's library.
// It reports the order that they give: a message is sent before it is handled, an actor's steps
// follow each other, and the last owner of an object comes after all others.
#include <caf/blocking_actor.hpp>
#include <caf/scheduled_actor.hpp>
#include <dlfcn.h>
#include <sanitizer/tsan_interface.h>

namespace {

/// CAF's own definition of the member function that contains `address`, with `this` first.
template <class Function>
Function* original_of(const void* address) {
  Dl_info found{};
  ::dladdr(address, &found);
  return reinterpret_cast<Function*>(::dlsym(RTLD_NEXT, found.dli_sname));
}

/// Never inlined, so that it returns an address inside its caller.
[[gnu::noinline]] const void* here() { return __builtin_return_address(0); }

template <class Step>
auto as_step_of(caf::scheduled_actor* actor, Step step) {
  __tsan_acquire(actor);
  const auto outcome = step();
  __tsan_release(actor);
  return outcome;
}

} // namespace

namespace caf {

void scheduled_actor::enqueue(mailbox_element_ptr message, execution_unit* unit) {
  static auto* const original =
      original_of<void(scheduled_actor*, mailbox_element_ptr, execution_unit*)>(here());
  __tsan_release(message.get());
  __tsan_release(&mailbox());
  original(this, std::move(message), unit);
}

void blocking_actor::enqueue(mailbox_element_ptr message, execution_unit* unit) {
  static auto* const original =
      original_of<void(blocking_actor*, mailbox_element_ptr, execution_unit*)>(here());
  __tsan_release(message.get());
  original(this, std::move(message), unit);
}

void scheduled_actor::launch(execution_unit* unit, bool is_lazy, bool is_hidden) {
  static auto* const original =
      original_of<void(scheduled_actor*, execution_unit*, bool, bool)>(here());
  __tsan_release(this);
  original(this, unit, is_lazy, is_hidden);
}

bool scheduled_actor::activate(execution_unit* unit) {
  static auto* const original = original_of<bool(scheduled_actor*, execution_unit*)>(here());
  return as_step_of(this, [&] { return original(this, unit); });
}

scheduled_actor::activation_result scheduled_actor::reactivate(mailbox_element& message) {
  static auto* const original =
      original_of<activation_result(scheduled_actor*, mailbox_element&)>(here());
  __tsan_acquire(&message);
  return as_step_of(this, [&] { return original(this, message); });
}

/// Destroys the messages that were never handled.
bool scheduled_actor::cleanup(error&& reason, execution_unit* unit) {
  static auto* const original =
      original_of<bool(scheduled_actor*, error&&, execution_unit*)>(here());
  __tsan_acquire(&mailbox());
  return original(this, std::move(reason), unit);
}

intrusive::task_result blocking_actor::mailbox_visitor::operator()(mailbox_element& message) {
  static auto* const original =
      original_of<intrusive::task_result(mailbox_visitor*, mailbox_element&)>(here());
  __tsan_acquire(&message);
  return original(this, message);
}

void ref_counted::deref() const noexcept {
  if (--rc_ == 0)
    request_deletion(true);
}

void intrusive_ptr_release_weak(actor_control_block* actor) {
  if (--actor->weak_refs == 0)
    actor->block_dtor(actor);
}

void intrusive_ptr_release(actor_control_block* actor) {
  if (--actor->strong_refs > 0)
    return;
  actor->data_dtor(actor->get());
  intrusive_ptr_release_weak(actor);
}

} // namespace caf
