// Streams as objects: list, describe, create, change, truncate and delete.
#include <algorithm>
#include <optional>
#include <utility>

#include "core/message/level.h"
#include "core/streaming/settings.h"
#include "gateway/http/json_body.h"
#include "gateway/http/setting_json.h"
#include "gateway/streams/api/stream_request.h"
#include "gateway/streams/client/deletion.h"
#include "gateway/streams/client/lag.h"
#include "rules/engine/stream_settings.h"

namespace causeway::api::stream_operations {
namespace {

using partitions::StreamPtr;

// The first setting that is used and needs a higher level. Only its key and level stay valid.
std::optional<Setting> first_above(std::uint32_t level, streaming::Settings settings) {
    streaming::Settings usual;
    if (settings.retention_kind != streaming::RetentionKind::kDefault) {
        usual.retention_kind = settings.retention_kind;  // Lower levels keep to any retention.
    }
    const Json defaults = json_of_table(table_of(usual));
    for (const Setting& setting : table_of(settings)) {
        const std::string key(setting.key);
        if (setting.level > level &&
            json_of_table({&setting, 1}).value(key, Json()) != defaults.value(key, Json())) {
            return setting;
        }
    }
    return std::nullopt;
}
using partitions::Survey;
using streaming::Fault;

Json json_of(streaming::Settings settings) { return json_of_table(table_of(settings)); }

Json json_of(const streaming::RecordCounts& c) {
    return {{"appended", c.appended},   {"retained", c.retained}, {"expired", c.expired},
            {"compacted", c.compacted}, {"deleted", c.deleted},   {"bytes", c.bytes}};
}

bool is_declared(const StreamRequest& request) {
    const auto active = request.api.active_rules();
    return active && active->find_stream(request.name) != nullptr;
}

Error declared_error(const StreamRequest& request) {
    return {409, "declared",
            sentence({"an active rule file declares ", request.name,
                      ": change it or take it out there"})};
}

// The one change that a declared stream takes is to what its declaration waits to make of it.
bool contradicts_declaration(const StreamRequest& request, const streaming::Settings& before,
                             const streaming::Settings& after) {
    const auto active = request.api.active_rules();
    const rules::StreamConfig* declared = active ? active->find_stream(request.name) : nullptr;
    return declared != nullptr &&
           (after == before ||
            after != declared_over(before, declared->settings, declared->left_out));
}

// Only what is new is refused, so that a stream that has such a blank can still be changed.
std::string new_blank_problem(const streaming::Settings& before, const streaming::Settings& after) {
    for (const std::string& filter : after.captures) {
        const std::string problem = outer_blank_problem(filter);
        if (!problem.empty() && std::ranges::count(before.captures, filter) == 0) {
            return "captures " + problem;
        }
    }
    const std::string problem = outer_blank_problem(after.publish_topic);
    return problem.empty() || after.publish_topic == before.publish_topic
               ? ""
               : "publish_topic " + problem;
}

Json definition_json(const StreamRequest& request, const streaming::Definition& stream) {
    Json json = json_of(stream.settings);
    json.update({{"name", stream.name},
                 {"id", std::to_string(stream.id)},
                 {"revision", stream.revision},
                 {"created_at_ms", stream.created_at},
                 {"declared", is_declared(request)}});
    return json;
}

Json description_json(const StreamRequest& request, const Survey& survey,
                      const partitions::GroupList& groups) {
    const streaming::Definition& stream = *request.stream;
    Json json = definition_json(request, stream);
    json["counts"] = json_of(partitions::counts_by_stream(survey)[stream.id]);
    const SetMs reach = partitions::reach_of(survey);
    json["reaches_back_to_ms"] = reach == 0 ? Json() : Json(reach);
    json["gives_way"] = gives_way(stream.settings);
    if (!stream.settings.holder.empty()) {
        json["charged_to"] = stream.settings.holder;
    }
    json["offsets"] = json["groups"] = Json::array();
    json["missing_sets"] = missing_sets(survey.missing, groups.missing);
    for (std::uint32_t index = 0; index < stream.settings.partitions; ++index) {
        if (const auto* status = partitions::status_in(survey, {stream.id, index})) {
            json["offsets"].push_back({{"partition", index},
                                       {"set", request.client.calls.set_of(stream, index).value()},
                                       {"start", status->start},
                                       {"end", status->end},
                                       {"next", status->next()},
                                       {"oldest_at_ms", status->oldest_at},
                                       {"newest_at_ms", status->newest_at},
                                       {"counts", json_of(status->counts)}});
        }
    }
    for (const auto& group : groups.groups) {
        const auto lags = partitions::lag_by_stream(group, survey);
        if (!lags.empty() && access::may_see_group(request.who, group.name)) {
            json["groups"].push_back({{"name", group.name},
                                      {"state", name_of(group.phase)},
                                      {"members", group.member_count},
                                      {"lag", lags.begin()->second},
                                      {"unread", partitions::unread_by(group, survey)}});
        }
    }
    return json;
}

void describe_stream(const StreamRequestPtr& request) {
    request->client.groups.list(true, [request](partitions::GroupList listed) {
        request->client.catalog.survey(
            request->stream->id, [request, groups = std::move(listed)](const Survey& survey) {
                request->respond(ok(description_json(*request, survey, groups)));
            });
    });
}

// One PUT or PATCH. Both keep the settings that they leave out, and only a PUT creates.
struct StreamChange : std::enable_shared_from_this<StreamChange> {
    StreamRequestPtr request;
    std::string wanted;  // the settings in the body
    std::optional<std::uint64_t> expected;
    std::optional<streaming::Settings> held;  // none: the stream is new
    std::optional<Error> refusal;
    bool confirmed = false;

    bool edit(streaming::Settings& settings);
    void begin(Fault fault, const StreamPtr& found);
    void change_unless_deleting(const streaming::Definition& stream);
    void change();
    void answer(Fault fault, const StreamPtr& stored) const;
};

bool StreamChange::edit(streaming::Settings& settings) {
    const bool may_link = access::may_link_streams(request->who);
    const auto links_of = [](auto& one) {
        return std::tie(one.captures, one.publish_topic, one.publish_qos);
    };
    const streaming::Settings before = settings;
    if (held && !access::may_manage_stream(request->who, request->name)) {
        refusal = request->lacks("manage the stream", request->name);
    } else if (std::string problem = rules::read_stream_settings(wanted, settings);
               !problem.empty()) {
        refusal = Error::invalid(std::move(problem));
    } else if (held ? contradicts_declaration(*request, before, settings) : is_declared(*request)) {
        refusal = declared_error(*request);
    } else if (std::string blank = new_blank_problem(before, settings); !blank.empty()) {
        refusal = Error::invalid(std::move(blank));
    } else if (held && settings.partitions < before.partitions) {
        refusal = Error::invalid(sentence({"partitions cannot be lowered, and ", request->name,
                                           " has ", std::to_string(before.partitions)}));
    } else if (const auto setting = first_above(request->api.level(), settings)) {
        refusal = {409, "upgrading", needs_level(setting->key)};
    } else if (!may_link && links_of(settings) != links_of(before)) {
        refusal = request->forbidden(
            "captures, publish_topic and publish_qos reach MQTT's topics: ask an operator who may "
            "publish to set them");
    }
    return !refusal;
}

void StreamChange::begin(Fault fault, const StreamPtr& found) {
    const bool creates = fault == Fault::kNotFound && request->route.method == "PUT";
    if (!creates && request->refuse_fault(fault)) {
        return;
    }
    streaming::Settings settings;
    if (expected && *expected != (creates ? 0 : found->revision)) {
        request->refuse_fault(*expected == 0 ? Fault::kExists : Fault::kConflict);
    } else if (!creates) {
        change_unless_deleting(*found);
    } else if (!edit(settings)) {
        answer(Fault::kInvalid, nullptr);
    } else {
        settings.holder = request->holder();
        request->client.catalog.create(
            request->name, settings, [self = shared_from_this()](Fault made, const StreamPtr& it) {
                if (made == Fault::kExists && !self->expected) {
                    self->change();
                } else {
                    self->answer(made, it);
                }
            });
    }
}

void StreamChange::change_unless_deleting(const streaming::Definition& stream) {
    held = stream.settings;
    streaming::Settings settings = stream.settings;
    if (!edit(settings)) {
        answer(Fault::kInvalid, nullptr);
        return;
    }
    if (confirmed) {
        change();
        return;
    }
    partitions::count_deletion(
        request->client.calls, stream, settings,
        [self = shared_from_this()](const partitions::Deletion& counted) {
            if (counted.any()) {
                self->request->refuse(Error::would_delete(counted.text(self->request->name)));
            } else if (!self->request->refuse_fault(counted.fault)) {
                self->change();
            }
        });
}

void StreamChange::change() {
    request->client.catalog.change(
        request->name,
        [this](streaming::Settings& settings) {
            if (expected && held != settings) {  // somebody came between
                refusal = stream_error(Fault::kConflict, request->name);
            }
            held = settings;
            return !refusal && edit(settings);
        },
        std::bind_front(&StreamChange::answer, shared_from_this()));
}

void StreamChange::answer(Fault fault, const StreamPtr& stored) const {
    if (refusal) {
        request->refuse(*refusal);
    } else if (!request->refuse_fault(fault)) {
        io::HttpResponse response = ok(definition_json(*request, *stored), held ? 200 : 201);
        response.notes = {
            {"revision", std::to_string(stored->revision)},
            {"changed", changes_of(held ? json_of(*held) : Json(), json_of(stored->settings))}};
        request->respond(std::move(response));
    }
}

// The offsets are fixed first, so that a wrong one removes nothing in any partition.
void truncate_at(const StreamRequestPtr& request, const std::vector<std::uint32_t>& indexes,
                 const std::vector<streaming::Offset>& offsets, bool confirmed) {
    Json starts = Json::array();
    for (std::size_t i = 0; i < indexes.size(); ++i) {
        starts.push_back({{"partition", indexes[i]}, {"start", offsets[i]}});
    }
    const auto json = std::make_shared<Json>(Json{{"truncated", confirmed}, {"offsets", starts}});
    if (!confirmed) {
        request->respond(ok(*json));
        return;
    }
    const auto all = after_all(indexes.size(), [request, json] { request->respond(ok(*json)); });
    partitions::Calls& calls = request->client.calls;
    for (std::size_t i = 0; i < indexes.size(); ++i) {
        calls.call(request->stream->slots[indexes[i]],
                   streaming::Truncate{{request->stream->id, indexes[i]}, offsets[i]},
                   [request, json, all, i](const streaming::Answer& done) {
                       (*json)["offsets"][i].update({{"start", done.start}, {"end", done.end}});
                       // Other partitions may have been truncated.
                       const bool partly = done.fault == Fault::kUnavailable;
                       if (!request->refuse_fault(partly ? Fault::kUnknown : done.fault)) {
                           all->arrive();
                       }
                   });
    }
}

void truncate_stream(const StreamRequestPtr& request) {
    JsonFields body = request->body();
    const std::vector<std::uint32_t> indexes = request->chosen_partitions(body);
    const auto before = body.wide("before", 0, INT64_MAX);
    const bool confirmed = body.flag("confirm");
    if (!request->refuse_problem()) {
        using Kind = StreamPlace::Kind;
        request->locate(indexes, {before ? Kind::kOffset : Kind::kEnd, before.value_or(0)},
                        [request, indexes, confirmed](const auto& offsets) {
                            truncate_at(request, indexes, offsets, confirmed);
                        });
    }
}

void erase_stream(const StreamRequestPtr& request) {
    request->client.catalog.erase(request->name, [request](Fault fault) {
        if (!request->refuse_fault(fault)) {
            request->respond(ok(Json{{"deleted", request->name}}));
        }
    });
}

void erase_found_stream(const StreamRequestPtr& request) {
    const auto expected = request->query().wide("revision", 0, UINT64_MAX);
    if (!access::may_link_streams(request->who) && is_linked(request->stream->settings)) {
        request->refuse(request->forbidden(
            "the stream captures or publishes MQTT's topics, which would end with it: truncate "
            "it, or ask an operator who may publish to delete it"));
    } else if (expected && *expected != request->stream->revision) {
        request->refuse_fault(Fault::kConflict);
    } else {
        erase_stream(request);
    }
}

Json list_json(const access::Principal& who, const std::vector<StreamPtr>& streams,
               const Survey& survey) {
    auto counts = partitions::counts_by_stream(survey);
    Json rows = Json::array();
    for (const StreamPtr& stream : streams) {
        if (access::may_see_stream(who, stream->name)) {
            rows.push_back({{"name", stream->name},
                            {"partitions", stream->settings.partitions},
                            {"counts", json_of(counts[stream->id])}});
        }
    }
    return {{"streams", rows}, {"missing_sets", missing_sets(survey.missing)}};
}

}  // namespace

void list(const StreamRequestPtr& request) {
    request->client.catalog.list([request](Fault fault, const std::vector<StreamPtr>& streams) {
        if (!request->refuse_fault(fault)) {
            request->client.catalog.survey(0, [request, streams](const Survey& survey) {
                request->respond(ok(list_json(request->who, streams, survey)));
            });
        }
    });
}

void describe(const StreamRequestPtr& request) { request->find_stream(true, describe_stream); }

void define(const StreamRequestPtr& request) {
    const auto change = std::make_shared<StreamChange>();
    const auto in_body = request->body().wide("revision", 0, UINT64_MAX);
    const auto in_query = request->query().wide("revision", 0, UINT64_MAX);
    change->confirmed = request->query().switched_on("confirm");
    if (request->refuse_problem()) {
        return;
    }
    const std::string& text = request->http.body;
    Json settings = text.empty() ? Json::object() : parse_json(text);
    if (!settings.is_object()) {
        request->refuse(Error::invalid("the body must be a JSON object with settings"));
        return;
    }
    for (const char* described :
         {"name", "id", "revision", "created_at_ms", "declared", "charged_to", "counts", "offsets",
          "groups", "missing_sets", "reaches_back_to_ms", "gives_way"}) {
        settings.erase(described);
    }
    change->request = request;
    change->wanted = compact_json(settings);
    change->expected = in_query ? in_query : in_body;
    request->client.catalog.find_fresh(request->name,
                                       std::bind_front(&StreamChange::begin, change));
}

void erase(const StreamRequestPtr& request) {
    const bool conditional = request->query().wide("revision", 0, UINT64_MAX).has_value();
    if (request->refuse_problem()) {
        return;
    }
    if (is_declared(*request)) {
        request->refuse(declared_error(*request));
    } else if (access::may_link_streams(request->who) && !conditional) {
        erase_stream(request);
    } else {
        request->find_stream(true, erase_found_stream);
    }
}

void truncate(const StreamRequestPtr& request) { request->find_stream(true, truncate_stream); }

}  // namespace causeway::api::stream_operations
