// Definitions over HTTP: export and apply.
#include "net/api/commands/parts.hpp"

#include "net/admin/definitions/apply.hpp"

namespace waybill::api::commands {

namespace {

reply get_definitions(call& c) { return admin::export_definitions(c.depot()); }

reply put_definitions(call& c) {
  const bool is_dry_run = is_dry(c);
  const auto wanted = admin::parse_definitions(c.request().body);
  const auto plan = admin::make_plan(c.depot(), wanted, admin::plan_scope::everything);
  admin::check_conflicts(plan);
  if (is_dry_run)
    return admin::plan_json(plan, admin::plan_state::shown);
  if (c.text("confirm") != "apply")
    admin::check_harmless(plan, "To continue, repeat the request with confirm=apply.");
  admin::apply_plan(c.depot(), plan);
  return admin::plan_json(plan, admin::plan_state::applied);
}

} // namespace

endpoints definition_endpoints() {
  return {{"exportDefinitions", lane::asking, get_definitions},
          {"applyDefinitions", lane::asking, put_definitions, effect::looks}};
}

} // namespace waybill::api::commands
