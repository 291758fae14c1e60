// Chooses the next step of a compare-and-set from ZooKeeper's answers.
#include "actors/coordination/record_write.hpp"

namespace waybill {

record_write::step record_write::on_written(const zookeeper_answer& told) {
  if (told.code != zookeeper_code::done)
    return step::read; // another write was first, or this one, whose answer was lost
  if (!removes()) {
    record_ = told.node;
    record_->value = value_;
  }
  return step::answer;
}

record_write::step record_write::on_read(const std::optional<zookeeper_node>& found) {
  const bool is_other = found && created_ != 0 && found->created != created_;
  const bool nothing_to_do = !found && removes();
  if ((found ? found->version : 0) != expected_ || is_other || nothing_to_do) {
    record_ = found;
    return step::answer;
  }
  created_ = found ? found->created : 0;
  return step::write;
}

} // namespace waybill
