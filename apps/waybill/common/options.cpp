// Passes the declarations of commands and options on to CLI11.
#include "apps/waybill/common/options.hpp"

#include "net/admin/argument.hpp"
#include "net/admin/text.hpp"

#include <CLI/CLI.hpp>

namespace waybill::cli {

namespace {

/// Otherwise `--header a=1 TOPIC` would take the topic for a second header.
CLI::Option& one_value_each_time(CLI::Option& option) {
  return option.get_positional() ? option : *option.allow_extra_args(false);
}

constexpr auto emptiness_check = "emptiness";

/// Without its value, an option would make a command take more, or promise less.
CLI::Option& refusing_empty(CLI::Option& option) {
  const auto objection = [](const std::string& text) {
    return text.find_first_not_of(" \t\r\n") == std::string::npos ? "must not be empty" : "";
  };
  return option.get_positional() ? option : *option.check(objection, "", emptiness_check);
}

} // namespace

described_check one_of(const std::vector<std::string>& words) {
  const auto row = admin::argument{"", admin::value_type::text, ""}.one_of(words);
  return {[row](const std::string& text) { return store_value(row, text, {}); },
          "{" + admin::joined(words, ",") + "}"};
}

option_spec* option_spec::required() {
  option_->required();
  return this;
}

option_spec* option_spec::optional() {
  option_->required(false);
  return this;
}

option_spec* option_spec::check(const value_check& function) {
  return check(described_check{function});
}

option_spec* option_spec::check(const described_check& described) {
  option_->check(described.check, described.description);
  return this;
}

option_spec* option_spec::may_be_empty() {
  option_->get_validator(emptiness_check)->active(false);
  return this;
}

option_spec* option_spec::type_name(const std::string& name) {
  option_->type_name(name);
  return this;
}

option_spec* option_spec::envname(const std::string& variable) {
  option_->envname(variable);
  return this;
}

option_spec* option_spec::capture_default_str() {
  option_->capture_default_str();
  return this;
}

option_spec* option_spec::default_str(const std::string& value) {
  option_->default_str(value);
  return this;
}

option_spec* option_spec::delimiter(char between_values) {
  option_->delimiter(between_values)->allow_extra_args();
  return this;
}

option_spec* option_spec::needs(option_spec* other) {
  option_->needs(other->option_);
  return this;
}

option_spec* option_spec::excludes(option_spec* other) {
  option_->excludes(other->option_);
  return this;
}

option_spec* option_spec::excludes(std::initializer_list<option_spec*> others) {
  for (auto* each : others)
    excludes(each);
  return this;
}

option_spec* option_spec::excludes(const std::string& name) {
  option_->excludes(name);
  return this;
}

command_spec::command_spec(const std::string& name, const std::string& description)
    : program_{std::make_shared<CLI::App>(description, name)}, app_{program_.get()} {}

command_spec* command_spec::add_subcommand(const std::string& name,
                                           const std::string& description) {
  return &subcommands_.emplace_back(*app_->add_subcommand(name, description));
}

command_spec* command_spec::require_subcommand(std::size_t count) {
  app_->require_subcommand(count, count);
  return this;
}

command_spec* command_spec::footer(const std::string& text) {
  app_->footer(text);
  return this;
}

command_spec* command_spec::callback(std::function<void()> function) {
  app_->callback(std::move(function));
  return this;
}

option_spec* command_spec::add_target(const std::string& names, target value,
                                      const std::string& description) {
  auto& option = refusing_empty(*std::visit(
      [&](auto* member) { return app_->add_option(names, *member, description); }, value));
  const bool is_list = std::holds_alternative<std::vector<std::string>*>(value);
  return &options_.emplace_back(is_list ? one_value_each_time(option) : option);
}

option_spec* command_spec::add_option_function(const std::string& names, const value_function& take,
                                               const std::string& description) {
  return &options_.emplace_back(
      refusing_empty(*app_->add_option_function<std::string>(names, take, description)));
}

option_spec* command_spec::add_repeated(const std::string& names, const value_function& take,
                                        const std::string& description) {
  const auto take_all = [take](const std::vector<std::string>& values) {
    for (const auto& each : values)
      take(each);
  };
  return &options_.emplace_back(one_value_each_time(refusing_empty(
      *app_->add_option_function<std::vector<std::string>>(names, take_all, description))));
}

option_spec* command_spec::add_flag(const std::string& names, bool& value,
                                    const std::string& description) {
  return &options_.emplace_back(*app_->add_flag(names, value, description));
}

option_spec* command_spec::add_flag_callback(const std::string& names,
                                             std::function<void()> function,
                                             const std::string& description) {
  return &options_.emplace_back(*app_->add_flag_callback(names, std::move(function), description));
}

option_spec* command_spec::add_flag_function(const std::string& names,
                                             const std::function<void(bool)>& take,
                                             const std::string& description) {
  // CLI11's own `add_flag_function` lets the exception of a wrong value escape.
  return add_flag_with_value(
      names,
      [names, take](const std::string& given) {
        bool is_on = false;
        if (!CLI::detail::lexical_cast(given, is_on))
          throw option_error{names, "\"" + given + "\" is neither true nor false"};
        take(is_on);
      },
      description);
}

option_spec* command_spec::add_flag_with_value(const std::string& names, const value_function& take,
                                               const std::string& description) {
  const CLI::callback_t take_last = [take](const CLI::results_t& given) {
    take(given.back());
    return true;
  };
  return &options_.emplace_back(*app_->add_option(names, take_last, description)
                                     ->multi_option_policy(CLI::MultiOptionPolicy::TakeLast)
                                     ->expected(0));
}

option_spec* command_spec::get_option(const std::string& name) {
  return &options_.emplace_back(*app_->get_option(name));
}

std::size_t command_spec::count(const std::string& name) const { return app_->count(name); }

} // namespace waybill::cli
