// `waybill amqp`, and its commands that declare and delete exchanges, queues and bindings.
#include "apps/waybill/amqp/commands.hpp"

#include "apps/waybill/trash/trash.hpp"

namespace waybill::cli {

namespace {

status tell_declared(const context& c, const std::string& kind, const amqp_declared& done) {
  const auto name = kind + " " + amqp_name_text(done.name, done.vhost);
  answer(c, json_of(done),
         done.created ? "Created the " + name + ".\n"
                      : "The " + name + " already exists, with these settings.\n");
  return status::done;
}

status tell_deleted(const context& c, const std::string& kind, const amqp_deleted& done) {
  answer(c, json_of(done),
         "Deleted the " + kind + " " + amqp_name_text(done.name, done.vhost) + ".\n");
  return status::done;
}

status run_declare_exchange(context& c, const amqp_exchange_request& request) {
  auto cluster = c.connect();
  return tell_declared(c, "exchange", declare_exchange(cluster, request));
}

status run_declare_queue(context& c, const amqp_queue_request& request) {
  auto cluster = c.connect();
  return tell_declared(c, "queue", declare_queue(cluster, request));
}

status run_delete_exchange(context& c, const amqp_removal_options& options) {
  auto cluster = c.connect();
  if (!options.yes && !options.if_unused &&
      !confirmed_by_user("Delete the exchange " + amqp_name_text(options.name, options.vhost) +
                         " with its bindings?"))
    return status::failed;
  return tell_deleted(c, "exchange", delete_exchange(cluster, options));
}

status run_delete_queue(context& c, const amqp_removal_options& options) {
  auto cluster = c.connect();
  auto trial = options;
  trial.dry_run = true;
  if (!options.yes && !options.if_empty && !options.dry_run &&
      !confirmed_by_user(forecast_text(delete_queue(cluster, trial).report)))
    return status::failed;
  print_deletion(c, delete_queue(cluster, options));
  return status::done;
}

std::string binding_text(const amqp_binding_view& binding) {
  return "the exchange " + amqp_name_text(binding.source, binding.vhost) + " to the " +
         binding.destination_type + " " + amqp_text(binding.destination) +
         (binding.routing_key.empty() ? ", with an empty key"
                                      : ", with the key `" + amqp_text(binding.routing_key) + "`");
}

status run_bind(context& c, const amqp_binding_request& request) {
  auto cluster = c.connect();
  const auto done = add_binding(cluster, request);
  answer(c, json_of(done), "Bound " + binding_text(done) + ".\n");
  return status::done;
}

status run_unbind(context& c, const amqp_binding_request& request) {
  auto cluster = c.connect();
  const auto done = delete_binding(cluster, request);
  answer(c, json_of(done), "Deleted the binding from " + binding_text(done) + ".\n");
  return status::done;
}

void add_amqp_declare_commands(command_spec& amqp, context& c) {
  auto& all = *amqp.add_subcommand("declare", "Create an exchange or a queue");
  all.require_subcommand(1);
  all.footer("Example: waybill amqp declare queue jobs");

  auto& exchange =
      *all.add_subcommand("exchange", "Create an exchange, unless it exists in the same form");
  auto& exchange_request = run_with_options(exchange, c, run_declare_exchange);
  exchange.add_option("EXCHANGE", exchange_request.exchange.name, "Its name")->required();
  add_arguments(exchange, declare_exchange_arguments(exchange_request));
  exchange.footer("Example: waybill amqp declare exchange events --type topic");

  auto& queue = *all.add_subcommand("queue", "Create a queue, unless it exists in the same form");
  auto& queue_request = run_with_options(queue, c, run_declare_queue);
  queue.add_option("QUEUE", queue_request.queue.name, "Its name")->required();
  add_arguments(queue, declare_queue_arguments(queue_request));
  queue.footer("Clients that declare it too must give the same arguments.\n"
               "Example: waybill amqp declare queue jobs --arguments '{\"x-max-priority\": 5}'");
}

void add_amqp_delete_commands(command_spec& amqp, context& c) {
  auto& all = *amqp.add_subcommand("delete", "Delete an exchange or a queue");
  all.require_subcommand(1);
  all.footer("Example: waybill amqp delete queue jobs --if-empty");

  auto& exchange = *all.add_subcommand("exchange", "Delete an exchange with its bindings");
  auto& exchange_options = run_with_options(exchange, c, run_delete_exchange);
  exchange.add_option("EXCHANGE", exchange_options.name, "Its name")->required();
  add_arguments(exchange, delete_exchange_arguments(exchange_options));
  exchange.add_flag("-y,--yes", exchange_options.yes, "Do not ask for confirmation");
  exchange.footer("Example: waybill amqp delete exchange events --if-unused");

  auto& queue = *all.add_subcommand("queue", "Delete a queue with its messages and bindings");
  auto& queue_options = run_with_options(queue, c, run_delete_queue);
  queue.add_option("QUEUE", queue_options.name, "Its name")->required();
  add_arguments(queue, delete_queue_arguments(queue_options));
  queue.add_flag("-y,--yes", queue_options.yes, "Do not ask for confirmation");
  queue.footer("Its consumers are cancelled. An exclusive queue ends only with its connection.\n"
               "Example: waybill amqp delete queue jobs --if-empty");
}

} // namespace

void add_amqp_commands(command_spec& app, context& c) {
  auto& all =
      *app.add_subcommand("amqp", "Manage exchanges, queues, bindings, virtual hosts and policies");
  all.require_subcommand(1);
  all.footer("Example: waybill amqp queues");
  add_amqp_list_commands(all, c);
  add_amqp_declare_commands(all, c);
  add_amqp_delete_commands(all, c);

  auto& bind =
      *all.add_subcommand("bind", "Route an exchange's messages to a queue, exchange or topic");
  add_arguments(bind, binding_arguments(run_with_options(bind, c, run_bind)));
  bind.get_option("--routing-key")->may_be_empty();
  bind.footer("Example: waybill amqp bind events mail --routing-key 'user.*'");

  auto& unbind = *all.add_subcommand("unbind", "Delete a binding");
  add_arguments(unbind, binding_arguments(run_with_options(unbind, c, run_unbind)));
  unbind.get_option("--routing-key")->may_be_empty();
  unbind.footer("Give the key and the arguments that `waybill amqp bindings` shows.\n"
                "Example: waybill amqp unbind events mail --routing-key 'user.*'");

  add_vhost_commands(all, c);
  add_policy_commands(all, c);
}

} // namespace waybill::cli
