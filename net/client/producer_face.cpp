// A producer's public calls, each passed on to its inside.
#include "net/client/producer_impl.hpp"

#include <utility>

namespace waybill {

namespace {

producer::impl::decision_done without_message(std::function<void(result<void>)> done) {
  return [done = std::move(done)](result<void> outcome, const std::optional<outgoing_message>&) {
    if (done)
      done(std::move(outcome));
  };
}

} // namespace

std::future<receipt> producer::impl::submit(outgoing_message m, haste how, transaction_name* name) {
  auto promised = std::make_shared<std::promise<receipt>>();
  auto future = promised->get_future();
  // A receipt comes only from this producer's own code, so `keep` is valid then.
  auto done = [promised, keep = name ? &kept_ : nullptr](result<receipt> outcome,
                                                         outgoing_message sent) {
    if (!outcome)
      return promised->set_exception(
          std::make_exception_ptr(unconfirmed_error{outcome.error(), std::move(sent)}));
    if (keep)
      keep->keep(*outcome, std::move(sent));
    promised->set_value(*std::move(outcome));
  };
  submit(std::move(m), std::move(done), how, name);
  return future;
}

std::future<void> producer::impl::decide(const receipt& prepared, transaction_outcome outcome) {
  auto promised = std::make_shared<std::promise<void>>();
  auto future = promised->get_future();
  decide(prepared, outcome,
         [promised, prepared](result<void> r, std::optional<outgoing_message> m) {
           if (r)
             promised->set_value();
           else
             promised->set_exception(
                 std::make_exception_ptr(decision_error{r.error(), prepared, std::move(m)}));
         });
  return future;
}

producer::producer(std::shared_ptr<impl> i) : impl_{std::move(i)} {}
producer::producer(producer&&) noexcept = default;

producer& producer::operator=(producer&& other) noexcept {
  if (this != &other) {
    producer gone{std::move(*this)};
    impl_ = std::move(other.impl_);
  }
  return *this;
}

producer::~producer() {
  if (!impl_)
    return;
  try {
    impl_->close(milliseconds{0}, impl::left_behind::nobody_asks);
  } catch (const std::exception&) {
    // A destructor cannot report; leftovers have been logged and alarmed.
  }
}

receipt producer::send(outgoing_message m) {
  impl_->must_not_block("producer::send");
  return impl_->submit(std::move(m), impl::haste::no_lingering).get();
}

std::future<receipt> producer::send_async(outgoing_message m) {
  return impl_->submit(std::move(m), impl::haste::may_linger);
}

void producer::send_async(outgoing_message m,
                          std::function<void(result<receipt>, outgoing_message)> done) {
  impl_->submit(std::move(m), std::move(done), impl::haste::may_linger);
}

void producer::send_numbered(std::uint32_t partition, batch_number number,
                             std::vector<outgoing_message> batch,
                             std::function<void(result<std::vector<receipt>>)> done) {
  impl_->submit_numbered(partition, number, std::move(batch), std::move(done));
}

receipt producer::prepare(transaction_name name, outgoing_message m) {
  impl_->must_not_block("producer::prepare");
  return impl_->submit(std::move(m), impl::haste::no_lingering, &name).get();
}

std::future<receipt> producer::prepare_async(transaction_name name, outgoing_message m) {
  return impl_->submit(std::move(m), impl::haste::may_linger, &name);
}

void producer::prepare_async(transaction_name name, outgoing_message m,
                             std::function<void(result<receipt>, outgoing_message)> done) {
  impl_->submit(std::move(m), std::move(done), impl::haste::may_linger, &name);
}

void producer::commit(const receipt& prepared) {
  impl_->must_not_block("producer::commit");
  commit_async(prepared).get();
}

void producer::rollback(const receipt& prepared) {
  impl_->must_not_block("producer::rollback");
  rollback_async(prepared).get();
}

std::future<void> producer::commit_async(const receipt& prepared) {
  return impl_->decide(prepared, transaction_outcome::commit);
}

std::future<void> producer::rollback_async(const receipt& prepared) {
  return impl_->decide(prepared, transaction_outcome::rollback);
}

void producer::commit_async(const receipt& prepared, std::function<void(result<void>)> done) {
  impl_->decide(prepared, transaction_outcome::commit, without_message(std::move(done)));
}

void producer::rollback_async(const receipt& prepared, std::function<void(result<void>)> done) {
  impl_->decide(prepared, transaction_outcome::rollback, without_message(std::move(done)));
}

std::vector<std::uint64_t> producer::known_since() const { return impl_->known_since(); }
std::uint64_t producer::topic_id() const { return impl_->first_topic_id(); }
std::vector<last_batch> producer::last_batches() const { return impl_->last_batches(); }
std::uint32_t producer::partitions() const { return impl_->partitions(); }
std::uint32_t producer::pinned_partitions() const { return impl_->pinned_partitions(); }
std::uint32_t producer::first_partitions() const { return impl_->first_partitions(); }
key_partitioner producer::partitioner() const { return impl_->partitioner(); }
void producer::flush() { impl_->flush(); }

std::vector<leftover> producer::close(milliseconds patience) {
  if (!impl_)
    return {};
  auto left = impl_->close(patience, impl::left_behind::handed_back);
  return left;
}

} // namespace waybill
