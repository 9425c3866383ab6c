#include "gateway/streams/jobs/effects.h"

#include <algorithm>
#include <utility>

#include "core/message/topic.h"
#include "core/streaming/mqtt_record.h"
#include "core/streaming/publish_topic.h"

namespace causeway::upkeep {
namespace {

using cursor::Outcome;
using streaming::BatchRecord;

std::string topic_for(const BatchRecord& record, std::uint32_t partition,
                      const streaming::Definition& stream) {
    const std::string& pattern = stream.settings.publish_topic;
    return pattern.empty() ? stream.name
                           : publish_topic_of(pattern, stream.name, partition, record);
}

SetMs time_of(const BatchRecord& record) {
    return static_cast<SetMs>(std::max<std::int64_t>(record.timestamp, 0));
}

// It has no client id, because a producer could name any.
cursor::Effect published(const BatchRecord& record, std::uint32_t partition,
                         const Feeding& feeding) {
    cursor::Effect effect{record.offset};
    effect.topic = topic_for(record, partition, feeding.stream);
    effect.body = message_of(record).body;
    if (effect.topic.empty() ||
        effect.topic.size() + effect.body.size() > feeding.message_bytes_max) {
        return {record.offset, Outcome::kUnfit};
    }
    return effect;
}

cursor::Effect evaluated(const BatchRecord& record, std::uint32_t partition,
                         const Feeding& feeding) {
    streaming::RecordMessage message = message_of(record);
    if (message.topic.empty()) {
        message.topic = topic_for(record, partition, feeding.stream);
    }
    if (!valid_topic_name(message.topic) || message.client_id.size() > kTopicBytesMax) {
        return {record.offset, Outcome::kUnfit};
    }
    Publish publish;
    publish.topic = message.topic;
    publish.client_id = message.client_id;
    publish.body = message.body;
    cursor::Effect effect{record.offset};
    if (!feeding.rule(publish, time_of(record), effect.outputs)) {
        effect.outcome = Outcome::kFailed;
    } else if (effect.outputs.empty()) {
        effect.outcome = Outcome::kIgnored;
    }
    if (!effect.outputs.empty()) {
        effect.topic = std::move(message.topic);
        effect.client_id = std::move(message.client_id);
    }
    return effect;
}

bool is_in_time(const BatchRecord& record, const cursor::Backfill& range) {
    return time_of(record) >= range.since && (range.until == 0 || time_of(record) < range.until);
}

}  // namespace

cursor::Advance advance_over(const streaming::Fetched& fetched, const cursor::Cursor& at,
                             const Feeding& feeding) {
    const cursor::Job& job = feeding.job;
    const bool backfill = job.id.kind == cursor::Kind::kBackfill;
    cursor::Advance advance;
    advance.job = job.id;
    advance.version = job.version;
    advance.stream = job.stream;
    advance.partition = at.partition;
    advance.qos = feeding.stream.settings.publish_qos;
    advance.missed = at.next < fetched.start;
    advance.from = at.next;
    advance.to = advance.missed ? fetched.start : fetched.next;
    advance.to = backfill ? std::min(advance.to, at.end) : advance.to;
    std::size_t bytes = 0;
    const auto visit = [&](const BatchRecord& record) {
        if (advance.effects.size() >= feeding.records_max || bytes >= cursor::kAdvanceBytes) {
            advance.to = std::min(advance.to, record.offset);
        }
        if (record.offset >= at.next && record.offset < advance.to &&
            is_in_time(record, job.backfill)) {
            const auto make = backfill ? evaluated : published;
            bytes += bytes_of(advance.effects.emplace_back(make(record, at.partition, feeding)));
        }
        return record.offset < advance.to;
    };
    std::string_view rest = fetched.batches;
    for (auto head = streaming::head_of(rest); head && head->base < advance.to;
         head = streaming::head_of(rest)) {
        // A batch that this program cannot read is passed over by a command of its own.
        if (!streaming::read_records(rest.substr(0, head->size), visit)) {
            advance.missed = head->base <= at.next;
            advance.to = std::min(advance.to, advance.missed ? head->last() + 1 : head->base);
            std::erase_if(advance.effects,
                          [&](const auto& one) { return one.offset >= head->base; });
        }
        rest.remove_prefix(head->size);
    }
    return advance;
}

}  // namespace causeway::upkeep
