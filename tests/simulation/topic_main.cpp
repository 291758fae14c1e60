// `waybill-simulate-topics`: random histories of a topic that grows and is compacted.
#include "tests/simulation/topic_history.hpp"

namespace {

using namespace waybill::simulation;

constexpr const char* explanation = R"(Example: waybill-simulate-topics --histories 100000
         waybill-simulate-topics --seed 4711 --trace

In each history a compacted topic grows under traffic, while leaders change, records are set back,
and calls are lost or late. Then the logs are restored to random ends. The same seed gives the same
history.

Exit status: 0 every promise was kept; 1 one was broken.)";

history_outcome run(const history_request& asked) {
  return run_topic_history(asked.seed, static_cast<topic_mistake>(asked.mistake),
                           asked.is_traced ? world::telling::everything : world::telling::nothing);
}

} // namespace

int main(int argc, char** argv) {
  return run_program({"waybill-simulate-topics", "Simulates growth and compaction", explanation,
                      topic_mistake_names, run},
                     argc, argv);
}
