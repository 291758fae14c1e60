// `waybill`: the command line.
#include "apps/waybill/command.hpp"
#include "apps/waybill/common/known_names.hpp"
#include "apps/waybill/common/signals.hpp"

int main(int argc, char** argv) {
  using namespace waybill::cli;
  stop_signal::install();
  if (argc > 1 && argv[1] == known_names_command) {
    print_known_names({argv + 2, argv + argc});
    return 0;
  }
  context c;
  c.as.read_environment();
  return static_cast<int>(run_command_line(c, argc, argv));
}
