// Dead letters over HTTP: pages of them, one of them, and the jobs that move them.
#include "net/api/commands/parts.hpp"

#include "net/admin/groups.hpp"
#include "net/admin/letter_mover.hpp"
#include "net/admin/text.hpp"
#include "net/api/commands/jobs.hpp"

#include <set>

namespace waybill::api::commands {

namespace {

using admin::letter_action;

/// Longer than the choice of a new leader takes.
constexpr milliseconds letter_job_patience{60'000};

admin::letter_wish read_letters(const call& c, argument_list (*table_of)(admin::letter_wish&)) {
  admin::letter_wish request{c.name("topic"), c.name("group")};
  c.read(table_of(request));
  if (request.choice.wants_bodies())
    expect_contents(c);
  return request;
}

/// One page of the list. It ends at the limit, or when its time or its bytes are used up.
class letter_page {
public:
  explicit letter_page(const call& c) : c_{c}, s_{read_letters(c, admin::list_letters_arguments)} {}

  json read() {
    c_.by()->require({need::kind::see_group, s_.topic, s_.group});
    if (with_bodies_)
      expect_contents(c_);
    const auto first = admin::parse_letter_id(c_.text("after").value_or("0/0"), s_.topic);
    if (!first)
      throw bad_argument("`after` is not a value from `next`: start the list again");
    const auto group = admin::find_group(c_.depot(), s_.topic, s_.group);
    if (s_.ids.empty())
      read_partitions(group, *first);
    else
      read_ids(*first);
    std::string link;
    if (next_)
      link = c_.link_with({{"after", std::to_string(next_->partition) + "/" +
                                         std::to_string(next_->offset.value)}});
    return page_json(std::move(items_), next_page{link}, scanned_letters{looked_at_});
  }

private:
  static bool may_have_letters(const group_info& group, const partition_info& p) {
    const auto part =
        std::ranges::find(group.partitions, p.number, &group_partition_info::partition);
    return p.state != "leading" || part == group.partitions.end() || part->dead > 0;
  }

  void read_partitions(const group_info& group, const admin::letter_id& first) {
    for (const auto& p : c_.depot().describe_topic(s_.topic).partitions)
      if (!next_ && p.number >= first.partition && may_have_letters(group, p))
        c_.depot().list_dead_letters(s_.topic, s_.group, p.number,
                                     p.number == first.partition ? first.offset : message_offset{},
                                     reads_bodies_, [this](const dead_letter_info& d) {
                                       if (ends_before({d.partition, d.offset}))
                                         return false;
                                       add(d);
                                       return true;
                                     });
  }

  /// An id that is no dead letter is left out.
  void read_ids(const admin::letter_id& first) {
    std::set<admin::letter_id> ids;
    for (const auto& text : s_.ids) {
      const auto id = admin::parse_letter_id(text, s_.topic);
      if (!id)
        throw bad_argument("`ids` must be " + s_.topic + "/PARTITION/OFFSET, not `" +
                           http::shown(text) + "`");
      ids.insert(*id);
    }
    const auto how = reads_bodies_ ? admin::with_bodies::yes : admin::with_bodies::no;
    for (auto id = ids.lower_bound(first); id != ids.end() && !ends_before(*id); ++id)
      if (const auto found = admin::find_letter(c_.depot(), s_, *id, how))
        add(*found);
  }

  /// Whether the page is full. If so, the next one begins at `id`.
  bool ends_before(const admin::letter_id& id) {
    if (items_.size() == limit_ || bytes_ >= page_bytes_max ||
        (looked_at_ > 0 && std::chrono::steady_clock::now() > until_))
      next_ = id;
    return next_.has_value();
  }

  void add(const dead_letter_info& d) {
    ++looked_at_;
    if (!s_.choice.matches(d, now_) || excepted_.contains({d.partition, d.offset}))
      return;
    items_.push_back(without_hidden(
        c_, (with_bodies_ ? admin::whole_letter_json : admin::letter_json)(s_.topic, d)));
    bytes_ += d.reason.size() + (with_bodies_ ? d.bytes : d.key.size());
  }

  const call& c_;
  const admin::letter_wish s_;
  const std::set<admin::letter_id> excepted_ = admin::excepted_ids(s_);
  const bool with_bodies_ = is_on(c_, "bodies");
  const bool reads_bodies_ = with_bodies_ || s_.choice.filter;
  const std::size_t limit_ = c_.limit();
  const wall_time now_ = admin::this_moment();
  const std::chrono::steady_clock::time_point until_ =
      std::chrono::steady_clock::now() + page_within;
  json items_ = json::array();
  std::size_t bytes_ = 0, looked_at_ = 0;
  std::optional<admin::letter_id> next_;
};

reply show_letter(call& c) {
  const auto at = place_of(c);
  const admin::letter_wish s{at.topic, c.name("group")};
  const bool is_whole = c.node().shows_bodies && may(c, {need::kind::consume, s.topic, s.group});
  const auto found = admin::find_letter(
      c.depot(), s, at.id, is_whole ? admin::with_bodies::yes : admin::with_bodies::no);
  if (!found) {
    static_cast<void>(admin::find_group(c.depot(), s.topic, s.group));
    throw problem{{ec::not_found, admin::no_letter_text(s, at.id)}};
  }
  return without_hidden(
      c, (is_whole ? admin::whole_letter_json : admin::letter_json)(s.topic, *found));
}

admin::letter_wish letter_wish_of(const call& c, letter_action what) {
  auto s = read_letters(c, admin::redrive_arguments); // the operation has refused what it lacks
  c.read({admin::permanent_argument(s.how)});
  s.dry_run = is_dry(c);
  s.give_up = what == letter_action::release;
  if (!s.chooses_once())
    throw bad_argument("choose the dead letters in exactly one way: by `ids`; by `why`, `reason`, "
                       "`pattern`, `since`, `key` and `filter`; or by `all`");
  static_cast<void>(admin::chosen_ids(s)); // refuses a wrong id before there is a job
  return s;
}

/// The node checks every call of the job. This is for a refusal before there is a job.
void expect_grants(const call& c, const admin::letter_wish& s) {
  if (s.dry_run)
    return c.by()->require({need::kind::see_group, s.topic, s.group});
  if (!s.to)
    return c.by()->require({need::kind::consume, s.topic, s.group});
  c.by()->require({need::kind::manage, s.topic});
  c.by()->require({need::kind::publish, s.to->topic});
}

json move_letters(job& j, admin_api& depot, const admin::letter_wish& s, letter_action what) {
  std::optional<admin::letter_mover> mover;
  const auto tell = [&](const std::vector<admin::letter_move>& moves) {
    for (const auto& each : moves)
      j.add_result(admin::move_json(each), each.left ? job::news::trouble : job::news::good);
    j.set_done(mover->moved() + mover->left());
    j.set_summary(mover->summary());
  };
  mover.emplace(depot, s, what, admin::move_hooks{j.stop_check(), tell, letter_job_patience, [&j] {
                                                    j.count_look();
                                                  }});
  mover->run();
  return mover->summary();
}

reply start_moving(jobs& work, const call& c, letter_action what) {
  const auto s = letter_wish_of(c, what);
  expect_grants(c, s);
  if (what == letter_action::purge && !s.dry_run)
    c.confirm(s.group);
  std::uint64_t held = 0;
  for (const auto& p : admin::find_group(c.depot(), s.topic, s.group).partitions)
    held += p.dead;
  if (s.to && !s.dry_run)
    static_cast<void>(c.depot().describe_topic(s.to->topic));
  constexpr std::array kinds{"redrive", "release", "purge"};
  job_title title{kinds[static_cast<std::size_t>(what)], s.topic + "/" + s.group, s.dry_run};
  if (s.except.empty() && (!s.ids.empty() || (s.all && !s.again && !s.give_up)))
    title.total = s.all ? held : s.ids.size();
  return work.start(c, std::move(title), [s, what](job& j, admin_api& depot) {
    return move_letters(j, depot, s, what);
  });
}

} // namespace

endpoints letter_endpoints(jobs& work) {
  const auto moving = [&work](const char* operation, letter_action what) {
    return endpoint{operation, lane::asking,
                    [&work, what](call& c) { return start_moving(work, c, what); }, effect::looks};
  };
  return {
      {"listDeadLetters", lane::walking, [](call& c) -> reply { return letter_page{c}.read(); }},
      {"showDeadLetter", lane::asking, show_letter},
      moving("redriveDeadLetters", letter_action::redrive),
      moving("releaseDeadLetters", letter_action::release),
      moving("purgeDeadLetters", letter_action::purge)};
}

} // namespace waybill::api::commands
