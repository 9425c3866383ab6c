#include "gateway/streams/api/stream_request.h"

#include <numeric>
#include <utility>

#include "gateway/http/system.h"
#include "gateway/streams/client/lag.h"

namespace causeway::api {

Error stream_error(streaming::Fault fault, std::string_view stream) {
    using F = streaming::Fault;
    switch (fault) {
        case F::kNotFound:
            return {404, "not_found",
                    sentence({"no such stream: ", stream, "; create it, or let a rule fill it"})};
        case F::kExists:
            return Error::exists(stream);
        case F::kConflict:
            return Error::conflict(stream);
        case F::kInvalid:
            return Error::invalid(sentence({"this does not fit the settings of ", stream}));
        case F::kTooMany:
            return {507, "too_many",
                    sentence({"either the hub has too many streams, partitions, groups or offsets, "
                              "or their owner is at its share or quota: delete some",
                              kSeeUsage})};
        case F::kFull:
            return {
                507, "full",
                sentence({"quota exceeded: either the streams of a set are at "
                          "limits.streams_bytes_max, or this one's owner is at its share or quota; "
                          "shorten their retention, truncate one, delete groups that no longer "
                          "read, or raise the limit or the quota",
                          kSeeUsage})};
        case F::kTooLarge:
            return {413, "too_large",
                    sentence({"the records for one partition exceed max_batch_bytes of ", stream,
                              ": send fewer at once, or raise that"})};
        case F::kOutOfRange:
            return {416, "out_of_range",
                    sentence({"a partition of ", stream,
                              " has no such offset: its description has each start and end"})};
        case F::kDiskFull:
            return Error::of(CallError::kDiskFull);
        case F::kUpgrading:
            return Error::of(CallError::kUpgrading);
        case F::kUnavailable:
            return Error::of(CallError::kUnavailable);
        default:
            return Error::of(CallError::kUnknown);
    }
}

StreamPlace StreamPlace::read(JsonFields& fields, std::string_view key) {
    const JsonView* given = fields.find(key);
    if (fields.find("since") != nullptr) {
        if (given != nullptr) {
            fields.refuse(key, "and since exclude each other: give one");
        }
        return {Kind::kTime, fields.time("since", wall_now_ms()).at_ms};
    }
    if (given == nullptr || given->text == "start") {
        return {};
    }
    if (given->number) {
        return {Kind::kOffset, *given->number};
    }
    if (given->text != "end") {
        fields.refuse(key, "must be start, end or an offset; a time is given as since");
    }
    return {Kind::kEnd};
}

std::vector<std::uint32_t> StreamRequest::chosen_partitions(JsonFields& fields) const {
    const std::uint32_t count = stream->settings.partitions;
    const auto one = fields.number("partition", 0, count - 1);
    std::vector<std::uint32_t> indexes(one ? 1 : count);
    std::iota(indexes.begin(), indexes.end(), one.value_or(0));
    return indexes;
}

void StreamRequest::find_stream(bool fresh, StreamOperation then) {
    auto known = [self = shared_from_this(), then](streaming::Fault fault,
                                                   const partitions::StreamPtr& found) {
        if (!self->refuse_fault(fault)) {
            self->stream = found;
            then(self);
        }
    };
    if (fresh) {
        client.catalog.find_fresh(name, std::move(known));
    } else {
        client.catalog.find_leased(name, std::move(known));
    }
}

void StreamRequest::locate(const std::vector<std::uint32_t>& indexes, StreamPlace place,
                           Located then) {
    using Kind = StreamPlace::Kind;
    if (place.kind == Kind::kTime) {
        seek(indexes, place.number, std::move(then));
        return;
    }
    client.catalog.survey(stream->id, [this, self = shared_from_this(), indexes, place,
                                       then = std::move(then)](const auto& survey) mutable {
        std::vector<streaming::Offset> offsets;
        for (const std::uint32_t index : indexes) {
            const auto* status = partitions::status_in(survey, {stream->id, index});
            if (status == nullptr) {
                refuse_fault(streaming::Fault::kUnavailable);
                return;
            }
            const streaming::Offset bound = place.kind == Kind::kEnd ? status->end : status->start;
            offsets.push_back(place.kind == Kind::kOffset ? place.number : bound);
            if (offsets.back() < status->start || offsets.back() > status->end) {
                refuse({416, "out_of_range",
                        sentence({"partition ", std::to_string(index), " of ", name, " starts at ",
                                  std::to_string(status->start), " and ends at ",
                                  std::to_string(status->end), ": take an offset between them",
                                  indexes.size() > 1 ? ", or name one partition" : ""})});
                return;
            }
        }
        then(offsets);
    });
}

void StreamRequest::seek(const std::vector<std::uint32_t>& indexes, std::uint64_t time_ms,
                         Located then) {
    if (indexes.size() > 1 && client.sets.reads_crowded()) {
        refuse({503, "unavailable", "nothing was done: too many look-ups wait already; try again"});
        return;
    }
    const auto search = gather<std::vector<streaming::Offset>>(indexes.size(), std::move(then));
    search->whole.resize(indexes.size());
    for (std::size_t i = 0; i < indexes.size(); ++i) {
        client.fetches.seek(stream->slots[indexes[i]], {stream->id, indexes[i]}, time_ms,
                            [self = shared_from_this(), search, i](
                                streaming::Fault fault, streaming::Offset offset, std::int64_t) {
                                search->whole[i] = offset;
                                if (!self->refuse_fault(fault)) {
                                    search->arrive();
                                }
                            });
    }
}

Error StreamRequest::lacks(std::string_view right_to, std::string_view object) {
    return forbidden(
        sentence({"the role ", access::name(who.role), " may not do this: ", who.id,
                  " lacks the right to ", right_to, " ", object, "; use a token that has it"}));
}

bool StreamRequest::refuse_fault(streaming::Fault fault) {
    if (fault == streaming::Fault::kNotFound) {
        client.catalog.forget(name);
    }
    if (fault != streaming::Fault::kNone) {
        refuse(stream_error(fault, name));
    }
    return fault != streaming::Fault::kNone;
}

}  // namespace causeway::api
