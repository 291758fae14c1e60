// Plants a loss in all three gateways of a test build of waybilld. The linker's `--wrap` leads
// their calls here, where a batch loses each message whose body is "lose me".
#include "storage/model/entry.hpp"
#include "storage/model/records_codec.hpp"

namespace waybill::planted {

using messages = std::vector<message_view>;
using spans = std::vector<message_spans>;

std::string real_batch(const messages& all, const spans& times) asm("__real_" BATCH_OF_MESSAGES);
std::string lossy_batch(const messages& all, const spans& times) asm("__wrap_" BATCH_OF_MESSAGES);
shared_bytes real_copy(std::string_view batch) asm("__real_" BATCH_WITH_ROOM);
shared_bytes lossy_copy(std::string_view batch) asm("__wrap_" BATCH_WITH_ROOM);

/// The AMQP and HTTP gateways build their batches.
std::string lossy_batch(const messages& all, const spans& times) {
  auto kept = all;
  std::erase_if(kept, [](const message_view& each) { return each.body == "lose me"; });
  return real_batch(kept, times);
}

/// The native gateway copies the client's batch.
shared_bytes lossy_copy(std::string_view batch) {
  const auto all = read_batch(batch);
  return all ? real_copy(lossy_batch(*all, {})) : real_copy(batch);
}

} // namespace waybill::planted
