// A topic's way into the trash, and its two ways out.
#include "actors/partition/supervising/topic_trash.hpp"

#include "actors/partition/supervising/supervisor_state.hpp"
#include "storage/model/namesakes.hpp"

#include <algorithm>

namespace waybill {

namespace {

constexpr milliseconds trash_look_every{500};
/// A leader answers from memory. One that has not by then has ended, perhaps with its node.
constexpr milliseconds contents_timeout{3'000};
/// Deletions under way; the next look asks for the rest.
constexpr std::size_t departing_max = 128;
/// A single node keeps its records in its own store, where one that does not fit stops the node.
constexpr std::uint64_t records_margin = 1U << 20U;
constexpr const char* departures_key = "trash/departures";

topic_deletion with_contents(topic_deletion why, const partition_contents& sum) {
  why.messages = sum.messages;
  why.dead_letters = sum.dead_letters;
  why.bytes = std::max<std::uint64_t>(sum.bytes, sum.is_empty ? 0 : 1);
  return why;
}

} // namespace

topic_trash::topic_trash(partition_supervisor_state& all) : all_{all} {
  all.scope.self->delayed_send(all.scope.self, trash_look_every, atom::tidy_v);
}

// ---- Questions ----------------------------------------------------------------------------------

milliseconds topic_trash::keep_of(const topic_record& record) const {
  return record.retention.trash.value_or(all_.scope.node->bounds.trash.keep);
}

wall_time topic_trash::kept_until(const topic_record& record) const {
  return record.deletion->at + keep_of(record);
}

deleted_topic topic_trash::summary_of(const known_topic_state& t) const {
  const auto& why = *t.record.deletion;
  const auto here = static_cast<std::uint64_t>(std::ranges::count_if(
      t.partitions, [](const own_copy& each) { return each.keeper().record() != nullptr; }));
  return {.id = t.record.id,
          .name = why.name,
          .deleted = why.at,
          .kept_until = kept_until(t.record),
          .partitions = t.record.partitions,
          .bytes_here = (why.bytes / std::max(t.record.partitions, 1u) + 1) * here,
          .is_automatic = !why.cause.ends_with("-deleted"),
          .is_empty = why.messages + why.dead_letters + why.bytes == 0};
}

topic_list topic_trash::list() {
  auto views = all_.topics.list();
  for (const auto id : all_.topics.in_trash())
    if (auto* const t = all_.topics.find(id); t && !t->record.deleted && !leaving_.contains(id))
      views.push_back(all_.topics.view_of(*t));
  return views;
}

// ---- Into the trash -----------------------------------------------------------------------------

void topic_trash::remove(const std::string& name, const topic_removal& how,
                         answer_to<void> answer) {
  auto* const t = all_.topics.find(name);
  const auto& node = *all_.scope.node;
  if (!t || t->partitions.empty() || t->is_in_trash() || how.is_permanent ||
      name == transactions_topic || (how.id != topic_id{} && how.id != t->record.id) ||
      keep_of(t->record).count() == 0) {
    if (how.id == topic_id{})
      return all_.desk.remove(name, std::move(answer));
    return all_.desk.remove_exactly(name, {how.id}, std::move(answer));
  }
  if (!all_.scope.is_clustered() && !node.data->has_room_for_records(records_margin))
    return answer(failure{ec::disk_full, "the disk is too full to move topic \"" + name +
                                             "\" to the trash: free some space, or use `waybill "
                                             "topic delete " +
                                             name + " --permanent`"});
  const auto topic = all_.topics.view_of(*t);
  if (node.coordinator_up)
    return close_or_keep(topic, how.why, answer);
  // A deletion that cannot be recorded must not leave the empty partitions closed.
  all_.scope.get(topic_key(name), [this, topic, how, answer](const result<versioned_record>& read) {
    if (read)
      close_or_keep(topic, how.why, answer);
    else
      answer(read.error());
  });
}

/// A partition whose leader does not answer may hold anything, so its topic is kept. Clients delete
/// empty queues all day long.
void topic_trash::close_or_keep(const topic_ptr& topic, const topic_deletion& deletion,
                                const answer_to<void>& answer) {
  count(*topic, [this, topic, deletion, answer](const partition_contents& sum,
                                                const result<void>& counted) {
    if (counted && sum.is_empty && deletion.cause != topic_deletion{}.cause)
      return all_.desk.remove_exactly(topic->name, {topic->id}, answer);
    move_in(topic->name, topic->id, with_contents(deletion, sum),
            [this, topic, counted, answer](const result<void>& moved) {
              if (!counted)
                uncounted_.insert(topic->id);
              // Another deletion may count on the partitions that this one has closed.
              if (moved || moved.error().code == ec::unknown_topic ||
                  moved.error().code == ec::overloaded)
                answer(moved);
              else
                reopen(*topic, [answer, moved](const result<void>&) { answer(moved); });
            });
  });
}

void topic_trash::count(const topic_view& topic, const contents_handler& then) {
  const auto sum = std::make_shared<partition_contents>(partition_contents{.is_empty = true});
  const auto count_one =
      after_all(topic.partitions.size(), [sum, then](const result<void>& all) { then(*sum, all); });
  const auto add = [sum, count_one](const result<partition_contents>& held) {
    sum->is_empty = sum->is_empty && held && held->is_empty;
    if (!held)
      return count_one(held.error());
    sum->messages += held->messages;
    sum->dead_letters += held->dead_letters;
    sum->bytes += held->bytes;
    count_one({});
  };
  for (const auto& place : topic.partitions)
    if (place.leader)
      when_answered<partition_contents>(
          all_.scope.self->request(place.leader, contents_timeout, atom::remove_v), add);
    else
      add(place.why);
}

/// A count that is too low would make a user give the topic up.
void topic_trash::count_again() {
  for (const auto id : std::exchange(uncounted_, {})) {
    auto* const t = all_.topics.find(id);
    if (!t || !t->is_in_trash() || t->record.deleted)
      continue;
    const auto retry = [this, id](const result<void>& done) {
      if (!done)
        uncounted_.insert(id);
    };
    count(*all_.topics.view_of(*t),
          [this, id, retry](const partition_contents& sum, const result<void>& counted) {
            if (!counted)
              return retry(counted);
            const auto correct = [sum](topic_record& r) {
              if (r.deletion)
                r.deletion = with_contents(*r.deletion, sum);
            };
            all_.desk.change_record(trash_topic_name(id), id, correct, retry);
          });
  }
}

void topic_trash::move_in(const std::string& name, topic_id id, const topic_deletion& why,
                          const answer_to<void>& answer) {
  auto deletion = why;
  deletion.name = name;
  deletion.at = all_.scope.now().wall;
  all_.renames.rename({id, name, trash_topic_name(id), std::move(deletion)},
                      [this, answer](const result<void>& moved) {
                        all_.space.look(); // nobody is to find it there if it cannot stay
                        answer(moved);
                      });
}

// ---- Out of it ----------------------------------------------------------------------------------

void topic_trash::handle(const deleted_topic_request& request, answer_to<topic_ptr> answer) {
  auto* const t = all_.topics.find(request.id);
  if (!t || !t->is_in_trash() || t->record.deleted || leaving_.contains(request.id) ||
      t->record.deletion->name != request.topic)
    return refuse_missing(request, answer);
  const auto deleted = all_.topics.view_of(*t);
  const auto then = [deleted, answer](const result<void>& outcome) {
    answer(outcome ? result<topic_ptr>{deleted} : outcome.error());
  };
  if (request.what == deleted_topic_request::kind::restore)
    return restore(deleted, request, then);
  depart({{request.id, request.topic, all_.scope.now().wall, departure_cause::emptied}}, then);
}

void topic_trash::refuse_missing(const deleted_topic_request& request,
                                 const answer_to<topic_ptr>& answer) {
  if (!all_.topics.is_listed() || all_.stored.has_strangers())
    return answer(all_.topics.unknown(request.topic));
  all_.scope.get(departures_key, [request, answer](const result<versioned_record>& notes) {
    answer(notes ? failure{ec::not_found, why_not_in_trash(notes->value, request.topic, request.id)}
                 : notes.error());
  });
}

/// Partitions that were closed for the deletion are reopened first, so that the topic never has its
/// name without being of use.
void topic_trash::restore(const topic_ptr& deleted, const deleted_topic_request& request,
                          const answer_to<void>& answer) {
  const auto to = request.to.empty() ? request.topic : request.to;
  auto why = all_.desk.check_room(to, static_cast<std::uint32_t>(deleted->partitions.size()));
  if (const std::string plain{kafka_name_of(to)};
      !why && all_.topics.all().contains(plain) && !all_.topics.is_private_queue(plain))
    why = {ec::topic_exists, "Kafka's clients have another topic \"" + plain + "\" now"};
  if (why) {
    if (why->code == ec::topic_exists)
      why->detail += ": give the deleted one another name";
    return answer(*why);
  }
  if (request.dry_run)
    return answer({});
  for (const auto& place : deleted->partitions)
    if (!place.leader && !place.out_of_service)
      return answer(failure{ec::partition_offline, place.why.detail});
  reopen(*deleted, [this, deleted, to, answer](const result<void>& all) {
    if (all)
      all_.renames.rename({deleted->id, deleted->name, to, {}}, answer);
    else if (all.error().code == ec::unknown_topic) // the leader from before the deletion
      answer(failure{ec::partition_offline, "the topic is still being deleted; try again"});
    else
      answer(all);
  });
}

void topic_trash::reopen(const topic_view& topic, const answer_to<void>& answer) {
  const auto one_open = after_all(topic.partitions.size(), answer);
  const trash_request reopening{.what = trash_request::kind::reopen};
  for (const auto& place : topic.partitions)
    if (place.leader)
      when_answered<trash_result>(
          all_.scope.self->request(place.leader, all_.scope.patience(), atom::trash_v, reopening),
          [one_open](const result<trash_result>& opened) {
            one_open(opened ? result<void>{} : opened.error());
          });
    else
      one_open({});
}

// ---- For good -----------------------------------------------------------------------------------

void topic_trash::look() {
  if (all_.scope.is_stopping())
    return;
  all_.scope.self->delayed_send(all_.scope.self, trash_look_every, atom::tidy_v);
  all_.renames.look();
  count_again();
  all_.space.look();
}

std::vector<deleted_topic> topic_trash::staying() const {
  std::vector<deleted_topic> found;
  for (const auto id : all_.topics.in_trash())
    if (const auto* const t = all_.topics.find(id); t && !t->record.deleted && !t->is_gone &&
                                                    t->record.next_name.empty() &&
                                                    !leaving_.contains(id))
      found.push_back(summary_of(*t));
  return found;
}

std::vector<departure> topic_trash::let_go(std::vector<departure> leaving) {
  leaving.resize(
      std::min(leaving.size(), departing_max - std::min(departing_max, leaving_.size())));
  if (!leaving.empty())
    depart(leaving, [](const result<void>&) {}); // the next look tries again
  return leaving;
}

void topic_trash::depart(const std::vector<departure>& leaving, const answer_to<void>& answer) {
  for (const auto& each : leaving)
    leaving_.insert(each.id);
  note(leaving, [this, leaving, one_gone = after_all(leaving.size(), answer)] {
    for (const auto& each : leaving)
      all_.desk.remove_exactly(trash_topic_name(each.id), {each.id},
                               [this, id = each.id, one_gone](const result<void>& removed) {
                                 leaving_.erase(id);
                                 one_gone(removed);
                               });
  });
}

void topic_trash::note(const std::vector<departure>& leaving, const std::function<void()>& then) {
  if (!all_.scope.is_clustered() && !all_.scope.node->data->has_room_for_records(records_margin))
    return then();
  all_.scope.get(departures_key, [this, leaving, then](const result<versioned_record>& before) {
    const auto text = before ? with_departures(before->value, leaving) : std::string{};
    if (!before || text == before->value)
      return then();
    all_.scope.put(departures_key, before->version, text,
                   [this, leaving, then, text](const result<versioned_record>& after) {
                     if (after && after->value != text)
                       note(leaving, then);
                     else
                       then();
                   });
  });
}

} // namespace waybill
