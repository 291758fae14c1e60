// `waybill-simulate-metadata`: random histories of a cluster's metadata.
#include "metadata_history.hpp"

#include <iostream>

namespace {

using namespace waybill::simulation;

constexpr const char* explanation =
    R"(Example:
  waybill-simulate-metadata --histories 100000
  waybill-simulate-metadata --seed 4711 --trace

In each history, clients change topics, users and the other records while ZooKeeper is emptied and
rolled back, and nodes stop, lose their disks, join and leave. Then they bind and revoke while nodes
lose their peers or ZooKeeper. The same seed gives the same history.
Exit status: 0 every promise was kept; 1 one was broken.)";

history_outcome run(const history_request& asked) {
  return run_metadata_history(asked.seed, static_cast<metadata_mistake>(asked.mistake),
                              asked.is_traced ? &std::cout : nullptr);
}

} // namespace

int main(int argc, char** argv) {
  return run_program({"waybill-simulate-metadata",
                      "Simulates the metadata of clusters whose ZooKeeper loses its data",
                      explanation, metadata_mistake_names, run},
                     argc, argv);
}
