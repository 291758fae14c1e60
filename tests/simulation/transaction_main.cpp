// `waybill-simulate-transactions`: random histories of transactions across partitions.
#include "transaction_history.hpp"

namespace {

using namespace waybill::simulation;

constexpr const char* explanation =
    R"(Example:
  waybill-simulate-transactions --histories 100000
  waybill-simulate-transactions --seed 4711 --trace

In each history, workers copy an input to two outputs while leaders change, and calls are lost, late
and repeated. Then the logs are restored to a random cut. The same seed gives the same history.
Exit status: 0 every promise was kept; 1 one was broken.)";

history_outcome run(const history_request& asked) {
  return run_transaction_history(asked.seed, static_cast<transaction_mistake>(asked.mistake),
                                 asked.is_traced ? world::telling::everything
                                                 : world::telling::nothing);
}

} // namespace

int main(int argc, char** argv) {
  return run_program({"waybill-simulate-transactions", "Simulates transactions across partitions",
                      explanation, transaction_mistake_names, run},
                     argc, argv);
}
