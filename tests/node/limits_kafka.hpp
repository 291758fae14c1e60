// The limits of Kafka's protocol, each driven to its end.
#pragma once

#include "tests/node/limits_support.hpp"

namespace waybill::test {

void add_kafka_drivers(limit_drivers& to);

} // namespace waybill::test
