// Consumer groups by HTTP: list, describe, reset and delete.
#include <map>
#include <utility>

#include "gateway/http/json_body.h"
#include "gateway/streams/api/stream_request.h"
#include "gateway/streams/client/lag.h"

namespace causeway::api::stream_operations {
namespace {

using partitions::StreamPtr;
using partitions::Survey;
using streaming::Fault;
using streaming::group::Description;
using streaming::group::Refusal;

// Effect: answers if either says that something is wrong, and says whether.
bool refuse_for_group(StreamRequest& request, Fault fault, Refusal refusal = Refusal::kNone) {
    if (fault == Fault::kNotFound || refusal == Refusal::kNotFound) {
        request.refuse({404, "not_found",
                        sentence({"no such consumer group: ", request.group,
                                  "; its first consumer or a reset makes it"})});
    } else if (refusal == Refusal::kFull || refusal == Refusal::kOffsetsFull) {
        request.refuse_fault(Fault::kTooMany);
    } else if (refusal == Refusal::kInvalid || refusal == Refusal::kInvalidName) {
        request.refuse(Error::invalid("a consumer group cannot have this name"));
    } else if (refusal != Refusal::kNone) {
        request.refuse({409, "not_empty",
                        sentence({"the consumer group ", request.group,
                                  " has members: stop its consumers first"})});
    } else {
        return request.refuse_fault(fault);
    }
    return true;
}

Json summary_json(const Description& group, const Survey& survey) {
    std::uint64_t sum = 0;
    for (const auto& [stream, lag] : partitions::lag_by_stream(group, survey)) {
        sum += lag;
    }
    return {{"name", group.name},
            {"state", name_of(group.phase)},
            {"members", group.member_count},
            {"lag", sum}};
}

Json group_json(const access::Principal& who, const Description& group,
                const std::vector<StreamPtr>& streams, const Survey& survey) {
    Json json = summary_json(group, survey);
    json.update({{"generation", group.generation},
                 {"protocol_type", group.protocol_type},
                 {"protocol", group.protocol},
                 {"members", Json::array()},
                 {"offsets", Json::array()},
                 {"missing_sets", missing_sets(survey.missing)}});
    for (const auto& member : group.members) {
        json["members"].push_back({{"id", member.who.member},
                                   {"instance", member.who.instance},
                                   {"client_id", member.client_id},
                                   {"host", member.host}});
    }
    std::map<streaming::Id, std::string_view> names;
    for (const StreamPtr& stream : streams) {
        if (access::may_see_stream(who, stream->name)) {
            names[stream->id] = stream->name;
        }
    }
    for (const auto& position : group.positions) {
        const auto* status = partitions::status_in(survey, position.partition);
        if (status != nullptr && names.contains(status->id.stream)) {
            json["offsets"].push_back({{"stream", names[status->id.stream]},
                                       {"partition", status->id.index},
                                       {"offset", static_cast<std::int64_t>(position.offset)},
                                       {"committed_at_ms", position.committed_at},
                                       {"start", status->start},
                                       {"end", status->end},
                                       {"lag", streaming::lag_of(*status, position.offset)}});
        }
    }
    return json;
}

void describe_with_lag(const StreamRequestPtr& request, const Description& group) {
    request->client.catalog.list([request, group](Fault fault, const std::vector<StreamPtr>& all) {
        if (!request->refuse_fault(fault)) {
            request->client.catalog.survey(0, [request, group, all](const Survey& survey) {
                request->respond(ok(group_json(request->who, group, all, survey)));
            });
        }
    });
}

void reset_to(const StreamRequestPtr& request, const std::vector<std::uint32_t>& indexes,
              const std::vector<streaming::Offset>& offsets, bool confirmed) {
    streaming::group::Commit commit;
    Json rows = Json::array();
    for (std::size_t i = 0; i < indexes.size(); ++i) {
        commit.positions.push_back({{request->stream->id, indexes[i]}, offsets[i]});
        rows.push_back({{"partition", indexes[i]}, {"offset", offsets[i]}});
    }
    io::HttpResponse response = ok({{"reset", confirmed}, {"offsets", rows}});
    if (!confirmed) {
        request->respond(std::move(response));
        return;
    }
    response.notes = {{"stream", request->name}};
    request->client.groups.call({request->group, std::move(commit), request->holder()},
                                [request, response](Fault fault, const auto& answer) {
                                    if (!refuse_for_group(*request, fault, answer.refusal)) {
                                        request->respond(response);
                                    }
                                });
}

void reset_in_stream(const StreamRequestPtr& request) {
    JsonFields body = request->body();
    const std::vector<std::uint32_t> indexes = request->chosen_partitions(body);
    const StreamPlace place = StreamPlace::read(body, "to");
    const bool confirmed = body.flag("confirm");
    if (body.find("to") == nullptr && body.find("since") == nullptr) {
        body.refuse("to", "or since is required");
    }
    if (!request->refuse_problem()) {
        request->locate(indexes, place, [request, indexes, confirmed](const auto& offsets) {
            reset_to(request, indexes, offsets, confirmed);
        });
    }
}

}  // namespace

void list_groups(const StreamRequestPtr& request) {
    request->client.groups.list(true, [request](partitions::GroupList listed) {
        request->client.catalog.survey(0, [request, all = std::move(listed)](const Survey& survey) {
            Json rows = Json::array();
            for (const Description& group : all.groups) {
                if (access::may_see_group(request->who, group.name)) {
                    rows.push_back(summary_json(group, survey));
                }
            }
            request->respond(ok(
                {{"groups", rows}, {"missing_sets", missing_sets(survey.missing, all.missing)}}));
        });
    });
}

void describe_group(const StreamRequestPtr& request) {
    request->client.groups.describe(request->group, true,
                                    [request](Fault fault, const Description& group) {
                                        if (!refuse_for_group(*request, fault)) {
                                            describe_with_lag(request, group);
                                        }
                                    });
}

void reset_group(const StreamRequestPtr& request) {
    JsonFields body = request->body();
    request->name = body.text("stream");
    if (!streaming::is_stream_name(request->name)) {
        body.refuse("stream", "must be the name of a stream");
    }
    if (request->refuse_problem()) {
        return;
    }
    if (access::may_read_stream(request->who, request->name)) {
        request->find_stream(true, reset_in_stream);
    } else {
        request->refuse(request->lacks("read the stream", request->name));
    }
}

void erase_group(const StreamRequestPtr& request) {
    request->client.groups.call({request->group, streaming::group::Erase{}},
                                [request](Fault fault, const auto& answer) {
                                    if (!refuse_for_group(*request, fault, answer.refusal)) {
                                        request->respond(ok(Json{{"deleted", request->group}}));
                                    }
                                });
}

}  // namespace causeway::api::stream_operations
