// A producer's public calls, each passed on to its inside.
#include "net/client/producer_impl.hpp"

#include <utility>

namespace waybill {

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

std::vector<std::uint64_t> producer::known_since() const { return impl_->known_since(); }
std::uint64_t producer::topic_id() const { return impl_->first_topic_id(); }
std::vector<last_batch> producer::last_batches() const { return impl_->last_batches(); }
std::uint32_t producer::partitions() const { return impl_->partitions(); }
void producer::flush() { impl_->flush(); }

std::vector<leftover> producer::close(milliseconds patience) {
  if (!impl_)
    return {};
  auto left = impl_->close(patience, impl::left_behind::handed_back);
  return left;
}

} // namespace waybill
