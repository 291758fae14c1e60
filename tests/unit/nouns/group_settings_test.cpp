// How a group's settings merge, also those that travel as text.
#include "net/model/groups.hpp"
#include "storage/model/group_settings.hpp"

#include <catch2/catch.hpp>

namespace waybill::group_settings_tests {

TEST_CASE("a policy comes back from the change that describes it", "[settings]") {
  group_policy policy;
  policy.attempts_max = 3;
  policy.max_length = 0;
  policy.claims_nothing = true;
  const auto change = with_group_settings(policy_change{}, policy);
  CHECK(change.further == setting_texts{{"claims_nothing", "true"}});
  CHECK_FALSE(change.max_bytes.has_value());
  CHECK(newer_group_setting(change) == "claims_nothing");
  CHECK((with_group_settings(group_policy{}, change) == policy));
  CHECK((with_group_settings(policy, policy_change{}) == policy));
  CHECK(newer_group_setting(with_group_settings(policy_change{}, group_policy{})).empty());
}

TEST_CASE("a further group setting works or is refused", "[settings]") {
  const auto is_refused = [](const char* name, const char* text) {
    policy_change change{};
    change.further[name] = text;
    return bad_further_setting(change).has_value();
  };
  CHECK_FALSE(is_refused("claims_nothing", "false"));
  CHECK(is_refused("claims_nothing", "yes"));
  CHECK(is_refused("claims_all", "true"));
  CHECK(is_refused("ordered", "true")); // it has a member
}

} // namespace waybill::group_settings_tests
