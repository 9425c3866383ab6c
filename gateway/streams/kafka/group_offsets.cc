// The offsets of consumer groups. Clients name streams, and a group knows them by their ids.
#include <functional>
#include <map>
#include <utility>

#include "gateway/streams/kafka/groups.h"
#include "gateway/streams/kafka/lookup.h"

namespace causeway::broker {
namespace {

namespace cg = streaming::group;
using kafka::Error;
using FetchedOffset = kafka::OffsetFetchResponse::Partition;

// Precondition: the stream has that partition.
streaming::PartitionId id_in(const Found& found, std::int32_t index) {
    return {found.stream->id, static_cast<std::uint32_t>(index)};
}

// Clients take the errors of a partition's leader as fatal when a coordinator gives them.
Error offset_error(const Found& found, std::int32_t index) {
    const Error error = found.error_of(index);
    const bool certain = found.stream || found.denied || found.fault == Fault::kNotFound ||
                         found.fault == Fault::kInvalid;
    return certain ? error : Error::kCoordinatorLoadInProgress;
}

void commit_found(const CallPtr& call, const kafka::OffsetCommitRequest& request,
                  const std::vector<Found>& found) {
    cg::Commit commit{.who = {request.member_id, request.instance_id.value_or("")},
                      .generation = static_cast<std::uint32_t>(request.generation)};
    kafka::OffsetCommitResponse checked;
    for (std::size_t i = 0; i < found.size(); ++i) {
        checked.topics.push_back({request.topics[i].name});
        for (const auto& partition : request.topics[i].partitions) {
            std::string note = partition.metadata.value_or("");
            Error error = offset_error(found[i], partition.index);
            if (error == Error::kNone && note.size() > cg::kNoteBytesMax) {
                error = Error::kOffsetMetadataTooLarge;
            } else if (error == Error::kNone) {
                commit.positions.push_back({id_in(found[i], partition.index),
                                            static_cast<streaming::Offset>(partition.offset),
                                            std::move(note)});
            }
            checked.topics.back().partitions.push_back({partition.index, error});
        }
    }
    auto done = [call, response = std::move(checked)](Error error, const cg::Answer&) mutable {
        for (auto& topic : response.topics) {
            for (auto& partition : topic.partitions) {
                if (partition.error == Error::kNone || error == Error::kGroupAuthorizationFailed) {
                    partition.error = error;
                }
            }
        }
        call->answer(response);
    };
    ask_group(call, {request.group, std::move(commit)}, std::move(done));
}

FetchedOffset fetched_offset(const cg::Position& position) {
    return {static_cast<std::int32_t>(position.partition.index),
            static_cast<std::int64_t>(position.offset), position.note};
}

// Version 1 has errors only for partitions.
void refuse_offsets(Call& call, kafka::OffsetFetchResponse& response, Error error) {
    response.error = error;
    if (call.version() >= 2) {
        response.topics.clear();
    }
    for (auto& topic : response.topics) {
        for (auto& partition : topic.partitions) {
            partition.error = error;
        }
    }
    call.answer(response);
}

// A partition that is named twice is answered once, or its note would multiply the response.
void fetch_found(const CallPtr& call, const kafka::OffsetFetchRequest& request,
                 const std::vector<Found>& found) {
    kafka::OffsetFetchResponse blank;
    std::map<streaming::PartitionId, std::pair<std::size_t, std::size_t>> asked;
    cg::ReadOffsets read{false};
    bool certain = true;
    for (std::size_t i = 0; i < found.size(); ++i) {
        const auto& topic = request.topics->at(i);
        blank.topics.push_back({topic.name});
        auto& partitions = blank.topics.back().partitions;
        for (const std::int32_t index : topic.partitions) {
            const Error error = offset_error(found[i], index);
            certain = certain && error != Error::kCoordinatorLoadInProgress;
            if (error != Error::kNone) {
                partitions.push_back({index, -1, {}, found[i].denied ? error : Error::kNone});
            } else if (asked.try_emplace(id_in(found[i], index), i, partitions.size()).second) {
                read.partitions.push_back(id_in(found[i], index));
                partitions.push_back({index});
            }
        }
    }
    if (!certain) {
        refuse_offsets(*call, blank, Error::kCoordinatorLoadInProgress);
        return;
    }
    auto done = [call, response = std::move(blank), places = std::move(asked)](
                    Error error, const cg::Answer& answer) mutable {
        if (error != Error::kNone) {
            refuse_offsets(*call, response, error);
            return;
        }
        for (const cg::Position& position : answer.positions) {
            const auto [topic, partition] = places.at(position.partition);
            response.topics[topic].partitions[partition] = fetched_offset(position);
        }
        call->answer(response);
    };
    ask_group(call, {request.group, std::move(read)}, std::move(done));
}

void answer_all_offsets(Call& call, const std::vector<cg::Position>& positions,
                        const std::vector<partitions::StreamPtr>& streams) {
    std::map<streaming::Id, std::vector<FetchedOffset>> by_stream;
    for (const cg::Position& position : positions) {
        by_stream[position.partition.stream].push_back(fetched_offset(position));
    }
    kafka::OffsetFetchResponse response;
    for (const partitions::StreamPtr& stream : streams) {
        if (by_stream.contains(stream->id) && call.may_see(stream->name)) {
            response.topics.push_back({stream->name, std::move(by_stream[stream->id])});
        }
    }
    call.answer(response);
}

void delete_found(const CallPtr& call, const kafka::OffsetDeleteRequest& request,
                  const std::vector<Found>& found) {
    kafka::OffsetDeleteResponse checked;
    cg::Erase erase{false};
    for (std::size_t i = 0; i < found.size(); ++i) {
        checked.topics.push_back({request.topics[i].name});
        for (const std::int32_t index : request.topics[i].partitions) {
            const Error error = offset_error(found[i], index);
            checked.topics.back().partitions.push_back({index, error});
            if (error == Error::kNone) {
                erase.partitions.push_back(id_in(found[i], index));
            }
        }
    }
    ask_group(
        call, {request.group, std::move(erase)},
        [call, response = std::move(checked)](Error error, const cg::Answer&) {
            call->answer(error == Error::kNone ? response : kafka::OffsetDeleteResponse{error});
        });
}

}  // namespace

void serve(const CallPtr& call, const kafka::OffsetCommitRequest& request) {
    find_streams(call, {names_of(request.topics), Right::kRead},
                 std::bind_front(commit_found, call, request));
}

// The cache is not asked, since it may still have a deleted stream of the same name.
void serve(const CallPtr& call, const kafka::OffsetFetchRequest& request) {
    if (request.topics) {
        find_streams(call, {.names = names_of(*request.topics), .fresh = true},
                     std::bind_front(fetch_found, call, request));
        return;
    }
    const auto done = [call](Error error, const cg::Answer& answer) {
        if (answer.positions.empty()) {
            call->answer(kafka::OffsetFetchResponse{.error = error});
            return;
        }
        call->streams().catalog.list(
            [call, all = answer.positions](Fault fault, const auto& streams) {
                if (fault == Fault::kNone) {
                    answer_all_offsets(*call, all, streams);
                } else {
                    call->answer(kafka::OffsetFetchResponse{{}, Error::kCoordinatorLoadInProgress});
                }
            });
    };
    ask_group(call, {request.group, cg::ReadOffsets{}}, done);
}

void serve(const CallPtr& call, const kafka::OffsetDeleteRequest& request) {
    find_streams(call, {names_of(request.topics), Right::kRead},
                 std::bind_front(delete_found, call, request));
}

}  // namespace causeway::broker
