#include "core/state/partition/cursors.h"

#include <algorithm>
#include <utility>

#include "core/state/partition/definitions.h"
#include "core/state/partition/readers.h"
#include "core/state/table/peers.h"
#include "core/state/table/tables.h"

namespace causeway::state {
namespace {

namespace cursor = streaming::cursor;

// `rows` is "j" for jobs and "c" for cursors. The stream 0 stands for all.
std::string job_prefix(std::string_view rows, streaming::Id stream) {
    std::string key = key_of(Table::kCursor, rows);
    if (stream != 0) {
        ByteWriter(key).key_u64(stream);
    }
    return key;
}

std::string job_key(const cursor::JobId& job, std::string_view rows = "j") {
    std::string key = job_prefix(rows, job.stream) + static_cast<char>(job.kind);
    ByteWriter(key).key_u64(job.number);
    return key;
}

std::string cursor_key(const cursor::JobId& job, std::uint32_t partition) {
    std::string key = job_key(job, "c");
    ByteWriter(key).key_u64(partition);
    return key;
}

bool get_job_row(Kv& kv, const std::string& key, auto& row) {
    std::string bytes;
    return kv.get(key, bytes) && cursor::decode(bytes, row);
}

void put_job_row(Kv& kv, const std::string& key, const auto& row) {
    std::string bytes;
    cursor::encode(row, bytes);
    kv.put(key, bytes);
}

template <typename Row>
std::vector<Row> job_rows(Kv& kv, const std::string& prefix) {
    std::vector<Row> rows;
    kv.scan(prefix, after_prefix(prefix), [&](std::string_view, std::string_view bytes) {
        if (Row row; cursor::decode(bytes, row)) {
            rows.push_back(std::move(row));
        }
        return true;
    });
    return rows;
}

bool is_backfill_done(Kv& kv, const cursor::JobId& backfill) {
    const auto all = job_rows<cursor::Cursor>(kv, job_key(backfill, "c"));
    return std::all_of(all.begin(), all.end(), [](const auto& at) { return at.next >= at.end; });
}

}  // namespace

void StreamJobs::start_or_end_jobs_by_definition(const streaming::Definition& stream,
                                                 const std::vector<cursor::Cursor>& ends) {
    const bool publishes = !stream.settings.publish_topic.empty();
    for (const auto& [kind, wanted] :
         {std::pair(cursor::Kind::kPublishing, publishes),
          std::pair(cursor::Kind::kCompaction, stream.settings.compacts)}) {
        Job job;
        job.id = {stream.id, kind, 0};
        job.stream = stream.name;
        job.started_at = context_.date();
        const bool exists = get_job_row(context_.kv, job_key(job.id), job);
        if (wanted && !ends.empty()) {
            job.version = stream.revision;
            store_and_wake_leader(job);
        } else if (exists) {
            end_job(job, cursor::State::kCancelled);
        }
    }
    for (const cursor::Cursor& at : ends) {
        const std::string key = cursor_key({stream.id, cursor::Kind::kPublishing, 0}, at.partition);
        if (cursor::Cursor there; publishes && !get_job_row(context_.kv, key, there)) {
            put_job_row(context_.kv, key, at);
        }
    }
}

void StreamJobs::end_jobs_of_deleted_stream(streaming::Id stream) {
    unread_tracker_.on_readers_changed(stream);
    for (Job& job : job_rows<Job>(context_.kv, job_prefix("j", stream))) {
        if (job.state == cursor::State::kRunning) {
            end_job(job, cursor::State::kStreamDeleted);
        }
    }
}

void StreamJobs::apply_split() {
    for (Job& job : job_rows<Job>(context_.kv, job_prefix("j", 0))) {
        if (job.id.kind != cursor::Kind::kBackfill || context_.half.child) {
            apply_split(job);
        }
    }
}

void StreamJobs::apply_split(Job& job) {
    const streaming::Definition* stream = definitions_.find(job.id.stream);
    const auto works_in = [&](GroupId set) {
        return job.id.kind != cursor::Kind::kBackfill && stream != nullptr &&
               std::ranges::any_of(stream->slots,
                                   [&](Slot slot) { return context_.layout.owner(slot) == set; });
    };
    const bool stays = works_in(context_.layout.self());
    for (const auto& one : job_rows<cursor::Cursor>(context_.kv, job_key(job.id, "c"))) {
        if (!stays || definitions_.other_set_owning_partition({job.id.stream, one.partition})) {
            context_.kv.erase(cursor_key(job.id, one.partition));
        }
    }
    if (!stays) {
        context_.kv.erase(job_key(job.id));
        return;
    }
    if (context_.half.child && works_in(context_.half.other)) {
        job.counts = {};  // A query adds the parent's counts.
    }
    job.waits = false;
    put_job_row(context_.kv, job_key(job.id), job);
}

void StreamJobs::store_and_wake_leader(const Job& job) {
    unread_tracker_.on_readers_changed(job.id.stream);
    put_job_row(context_.kv, job_key(job.id), job);
    context_.out->changed_records.push_back(std::string(streaming::kStreamChanged) + job.stream);
}

void StreamJobs::end_job(Job& job, cursor::State state) {
    for (const auto& one : job_rows<cursor::Cursor>(context_.kv, job_key(job.id, "c"))) {
        context_.kv.erase(cursor_key(job.id, one.partition));
    }
    job.state = state;
    job.waits = false;
    job.ended_at = context_.date();
    store_and_wake_leader(job);
    if (job.id.kind != cursor::Kind::kBackfill) {
        context_.kv.erase(job_key(job.id));
    }
}

ResultCode StreamJobs::apply(ByteReader& in, RecordPublisher publish, std::string& detail) {
    cursor::Command command;
    if (!cursor::decode(in, command)) {
        return ResultCode::kInvalid;
    }
    Answer answer{streaming::Fault::kNone, context_.now()};
    if (const auto* advanced = std::get_if<cursor::Advance>(&command)) {
        answer = advance_cursor(*advanced, publish);
    } else if (auto* started = std::get_if<cursor::Start>(&command)) {
        if (context_.has_moved(started->job.stream)) {
            return ResultCode::kMoved;
        }
        answer = start_backfill(std::move(started->job));
    } else if (const auto* admin = std::get_if<cursor::Steer>(&command)) {
        answer = update_or_end_backfill(*admin);
    } else if (const auto* marked = std::get_if<cursor::Mark>(&command)) {
        if (definitions_.other_set_owning_partition(marked->partition)) {
            return ResultCode::kMoved;
        }
        answer = record_compaction_progress(*marked);
    }
    cursor::encode(answer, detail);
    return ResultCode::kOk;
}

cursor::Answer StreamJobs::advance_cursor(const cursor::Advance& command, RecordPublisher publish) {
    const std::string key = cursor_key(command.job, command.partition);
    Job job;
    cursor::Cursor at;
    if (!get_job_row(context_.kv, job_key(command.job), job) || job.version != command.version ||
        !get_job_row(context_.kv, key, at)) {
        return {streaming::Fault::kNotFound};
    }
    if (at.next != command.from) {
        return {streaming::Fault::kConflict, at.next};
    }
    at.next = publish_records_to_mqtt(command, publish, job.counts);
    const std::uint64_t passed = cursor::offsets_between(command.from, at.next);
    job.counts.passed += passed;
    job.counts.missed += command.missed ? passed : 0;
    job.waits = at.next != command.to;
    put_job_row(context_.kv, key, at);
    unread_tracker_.on_local_reader_advanced(job.id.stream);
    if (job.id.kind == cursor::Kind::kBackfill && job.counts.passed >= job.backfill.offsets &&
        is_backfill_done(context_.kv, job.id)) {
        end_job(job, cursor::State::kDone);
    } else {
        put_job_row(context_.kv, job_key(job.id), job);
    }
    return {job.waits ? streaming::Fault::kFull : streaming::Fault::kNone, at.next};
}

// A record can wait in its partition, so it is not published while the peer channel is busy.
streaming::Offset StreamJobs::publish_records_to_mqtt(const cursor::Advance& command,
                                                      RecordPublisher publish,
                                                      cursor::Counts& counts) {
    using cursor::Outcome;
    const auto applies = [&](const cursor::Effect& effect) {
        return std::none_of(peers_.all().begin(), peers_.all().end(),
                            [&](const auto& peer) { return peers_.busy(peer.first); }) &&
               publish(publish_of(command, effect)) != ResultCode::kQuotaExceeded;
    };
    for (const cursor::Effect& effect : command.effects) {
        if (!effect.topic.empty() && !applies(effect)) {
            return effect.offset;
        }
        counts.taken += effect.outcome == Outcome::kTaken ? 1 : 0;
        counts.ignored += effect.outcome == Outcome::kIgnored ? 1 : 0;
        counts.failed += effect.outcome == Outcome::kFailed ? 1 : 0;
        counts.unfit += effect.outcome == Outcome::kUnfit ? 1 : 0;
    }
    return command.to;
}

cursor::Answer StreamJobs::start_backfill(Job job) {
    if (definitions_.find(job.id.stream) == nullptr) {
        return {streaming::Fault::kNotFound};
    }
    std::size_t running = 0;
    std::vector<std::pair<SetMs, cursor::JobId>> ended;
    for (const Job& other : job_rows<Job>(context_.kv, job_prefix("j", 0))) {
        if (other.state != cursor::State::kRunning) {
            ended.emplace_back(other.ended_at, other.id);
        } else if (other.id.stream == job.id.stream && other.backfill.rule == job.backfill.rule) {
            return {streaming::Fault::kExists, other.id.number};
        } else if (other.id.kind == cursor::Kind::kBackfill) {
            ++running;
        }
    }
    if (running >= cursor::kRunningBackfillsMax) {
        return {streaming::Fault::kTooMany};
    }
    if (running + ended.size() >= cursor::kBackfillsMax) {
        context_.kv.erase(job_key(std::min_element(ended.begin(), ended.end())->second));
    }
    job.id = {job.id.stream, cursor::Kind::kBackfill, context_.meta.next_id++};
    job.started_at = context_.date();
    for (const cursor::Cursor& range : std::exchange(job.cursors, {})) {
        job.backfill.offsets += cursor::offsets_between(range.next, range.end);
        put_job_row(context_.kv, cursor_key(job.id, range.partition), range);
    }
    if (is_backfill_done(context_.kv, job.id)) {
        end_job(job, cursor::State::kDone);
    } else {
        store_and_wake_leader(job);
    }
    return {streaming::Fault::kNone, job.id.number};
}

cursor::Answer StreamJobs::update_or_end_backfill(const cursor::Steer& command) {
    Job job;
    if (command.job.kind != cursor::Kind::kBackfill ||
        !get_job_row(context_.kv, job_key(command.job), job)) {
        return {streaming::Fault::kNotFound};
    }
    if (job.state != cursor::State::kRunning) {
        return {streaming::Fault::kConflict};
    }
    if (command.state == cursor::State::kRunning) {
        job.version = command.version;
        store_and_wake_leader(job);
    } else {
        end_job(job, command.state);
    }
    return {streaming::Fault::kNone, job.id.number};
}

cursor::Answer StreamJobs::record_compaction_progress(const cursor::Mark& command) {
    const cursor::JobId id{command.partition.stream, cursor::Kind::kCompaction, 0};
    if (Job job; !get_job_row(context_.kv, job_key(id), job)) {
        return {streaming::Fault::kNotFound};
    }
    put_job_row(context_.kv, cursor_key(id, command.partition.index),
                cursor::Cursor{command.partition.index, command.next, context_.now()});
    return {};
}

streaming::Unread StreamJobs::unread_offsets(streaming::Id stream) const {
    streaming::Unread all;
    for (const Job& job : job_rows<Job>(context_.kv, job_prefix("j", stream))) {
        if (job.id.kind == cursor::Kind::kCompaction) {
            continue;
        }
        for (const auto& at : job_rows<cursor::Cursor>(context_.kv, job_key(job.id, "c"))) {
            if (at.partition < streaming::kPartitionsMax &&
                (job.id.kind == cursor::Kind::kPublishing || at.next < at.end)) {
                all.from.resize(std::max<std::size_t>(all.from.size(), at.partition + 1),
                                streaming::Unread::kNothing);
                all.from[at.partition] = std::min(all.from[at.partition], at.next);
            }
        }
    }
    return all;
}

std::optional<std::string> StreamJobs::answer_query(std::string_view record_key) const {
    const auto query = cursor::query_of(record_key);
    if (!query) {
        return std::nullopt;
    }
    cursor::View view{job_rows<Job>(context_.kv, job_prefix("j", query->stream))};
    for (Job& job : view.jobs) {
        if (query->with_cursors && job.state == cursor::State::kRunning) {
            job.cursors = job_rows<cursor::Cursor>(context_.kv, job_key(job.id, "c"));
        }
    }
    std::string bytes;
    cursor::encode(view, bytes);
    return bytes;
}

}  // namespace causeway::state
