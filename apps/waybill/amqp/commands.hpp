// The subcommands of `waybill amqp`, and what they share.
#pragma once

#include "apps/waybill/command.hpp"
#include "apps/waybill/common/output.hpp"
#include "apps/waybill/common/table.hpp"
#include "net/admin/amqp.hpp"

namespace waybill::cli {

void add_amqp_list_commands(command_spec& amqp, context& c);
void add_vhost_commands(command_spec& amqp, context& c);
void add_policy_commands(command_spec& amqp, context& c);

struct amqp_removal_options : amqp_removal {
  bool yes = false;
};

/// A name, a pattern or arguments, safe to print.
[[nodiscard]] std::string amqp_text(std::string_view bytes);
/// `jobs`, or `jobs in shop` outside the virtual host `/`.
[[nodiscard]] std::string amqp_name_text(const std::string& name, const std::string& vhost);
/// `x-match=all region=eu`, or `-`.
[[nodiscard]] std::string amqp_table_text(const raw_json& table);

/// Makes `run` the command's work, with options that live as long as the command.
template <class Options>
Options& run_with_options(command_spec& command, context& c,
                          status (*run)(context&, const Options&)) {
  const auto options = std::make_shared<Options>();
  command.callback([&c, options, run] { c.run = [&c, options, run] { return run(c, *options); }; });
  return *options;
}

/// Prints a line of JSON for each view, or else `text`.
template <class View>
status print_views(const context& c, const std::vector<View>& all, const std::string& text) {
  std::string lines;
  if (c.json_wanted)
    for (const auto& each : all)
      lines += json_line(json_of(each));
  print(c.json_wanted ? lines : text);
  return status::done;
}

} // namespace waybill::cli
