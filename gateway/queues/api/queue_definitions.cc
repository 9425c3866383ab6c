// Queues as objects: describe, create, change and delete.
#include <optional>
#include <utility>

#include "core/message/command.h"
#include "core/message/usage.h"
#include "gateway/http/json_body.h"
#include "gateway/queues/api/queue_request.h"
#include "gateway/queues/api/queue_settings.h"

namespace causeway::api::queue_operations {
namespace {

Json declared_settings(const QueueRequest& request) {
    return declared_json(request.api.active_rules().get(), request.queue);
}

Json definition_json(const QueueRequest& request, const queues::Definition& definition) {
    const bool operates = request.who.role >= access::Role::kOperator &&
                          has_queue_right(request.who, request.queue, {}, queues::kMayManage);
    Json json = settings_json(definition, operates ? UrlPath::kShown : UrlPath::kHidden);
    json["name"] = request.queue;
    json["revision"] = definition.revision.number;
    json["declared"] = Json::array();
    const Json declared = declared_settings(request);
    for (const auto& item : declared.items()) {
        json["declared"].push_back(item.key());
    }
    if (!definition.document.topic.empty()) {
        json["topic"] = definition.document.topic;
    }
    return json;
}

Json counts_json(const mq::Counts& c) {
    return {{"messages", c.messages},
            {"ready", c.ready()},
            {"leased", c.leased},
            {"delayed", c.delayed},
            {"behind", c.behind},
            {"bytes", c.bytes},
            {"kept", c.kept},
            {"kept_bytes", c.kept_bytes},
            {"transactions", c.transactions},
            {"prepared", c.prepared},
            {"sent", c.sent},
            {"duplicates", c.duplicates},
            {"acknowledged", c.acknowledged},
            {"expired", c.expired},
            {"dead_lettered", c.dead_lettered},
            {"redriven", c.redriven},
            {"rewound", c.rewound},
            {"purged", c.purged}};
}

// One PUT or PATCH, which keeps what it leaves out. The edit is repeated when somebody else comes
// between.
struct QueueChange {
    QueueRequestPtr request;
    std::uint64_t expected = kAnyRevision;
    std::string similar{};  // a name that stands in the way of a new queue
    queues::Definition held{};
    std::optional<Error> refusal{};

    [[nodiscard]] bool creates() const { return held.fault == mq::Fault::kNotFound; }
    [[nodiscard]] bool by_app() const { return request->who.role == access::Role::kApp; }
    [[nodiscard]] std::optional<Error> check_held() const;
    [[nodiscard]] std::optional<Error> check_wanted(const queues::Definition& wanted) const;
    bool edit(queues::Definition& definition);
    void answer(const queues::Definition& stored) const;
};

// The rights again, for another may have made the queue since this request was let in.
std::optional<Error> QueueChange::check_held() const {
    const std::string& queue = request->queue;
    if (creates() && request->http.method != "PUT") {
        return queue_error(mq::Fault::kNotFound, queue);
    }
    if (!has_queue_right(request->who, queue, held.document,
                         creates() ? queues::kMaySend : queues::kMayManage)) {
        return request->lacks(queue, queues::kMayManage);
    }
    if (expected != kAnyRevision && expected != held.revision.number) {
        const bool wants_new = expected == 0 && request->http.method == "PUT";
        return wants_new ? Error::exists(queue) : Error::conflict(queue);
    }
    if (creates() && !similar.empty()) {
        return Error{409, "similar_name",
                     sentence({queue, " differs only in case from the queue ", similar,
                               ": use that one, or add ?allow_similar to have both"})};
    }
    return std::nullopt;
}

std::optional<Error> QueueChange::check_wanted(const queues::Definition& wanted) const {
    if (!request->problem.empty()) {
        return Error::invalid(request->problem);
    }
    const Json declared = declared_settings(*request);
    if (const std::string key = contradicted_key(declared, held, wanted); !key.empty()) {
        return Error{409, "declared",
                     sentence({key, " is ", declared.at(key).dump(),
                               " by an active rule file that declares ", request->queue,
                               ": change it there"})};
    }
    const std::string& dead_letter = wanted.settings.dead_letter;
    if (const auto problem = dead_letter_problem(request->queue, wanted.settings);
        !problem.empty()) {
        return Error::invalid(std::string(problem));
    }
    if (!dead_letter.empty() && dead_letter != held.settings.dead_letter &&
        !request->may(dead_letter, queues::kMaySend)) {
        return request->lacks(dead_letter, queues::kMaySend);
    }
    if (by_app() && (wanted.document.push != held.document.push ||
                     wanted.document.check != held.document.check)) {
        return request->forbidden(
            "push and check make the hub call out: ask an operator to set them");
    }
    return std::nullopt;
}

bool QueueChange::edit(queues::Definition& definition) {
    held = definition;
    refusal = check_held();
    if (!refusal) {
        if (creates() && by_app()) {
            definition.document.owner = request->who.id;
        }
        JsonFields body = request->body();
        read_settings(body, held.document, definition);
        refusal = check_wanted(definition);
    }
    return !refusal;
}

void QueueChange::answer(const queues::Definition& stored) const {
    if (refusal && refusal->status == 404) {
        request->refuse_fault(mq::Fault::kNotFound);
    } else if (refusal) {
        request->refuse(*refusal);
    } else if (stored.would_delete.any()) {
        request->refuse(Error::would_delete(stored.would_delete.text(request->queue)));
    } else if (stored.fault == mq::Fault::kTooLarge) {
        request->refuse(
            {413, "too_large",
             "labels, rights, description, push and check must fit into 32 KiB together"});
    } else if (!request->refuse_fault(stored.fault)) {
        io::HttpResponse response = ok(definition_json(*request, stored), creates() ? 201 : 200);
        Json after = settings_json(stored);
        for (const auto& [key, member] : {std::pair("push", &queues::Document::push),
                                          std::pair("check", &queues::Document::check)}) {
            if (stored.document.*member != held.document.*member) {
                after[key] = "changed";  // perhaps only in what is hidden
            }
        }
        response.notes = {{"revision", std::to_string(stored.revision.number)},
                          {"changed", changes_of(creates() ? Json() : settings_json(held), after)}};
        request->responder.respond(std::move(response));
    }
}

void erase_queue(const QueueRequestPtr& request) {
    request->client.catalog.erase(request->queue, [request](mq::Fault fault) {
        if (!request->refuse_fault(fault)) {
            request->responder.respond(ok(Json{{"deleted", request->queue}}));
        }
    });
}

}  // namespace

void describe(const QueueRequestPtr& request) {
    request->client.catalog.describe(request->queue, [request](const queues::Description& found) {
        // What only rules or dead letters have filled may be in just the set that is missing.
        const bool unsure = found.fault == mq::Fault::kNotFound && !found.missing.empty();
        if (request->refuse_fault(unsure ? mq::Fault::kUnavailable : found.fault)) {
            return;
        }
        Json json = definition_json(*request, found);
        json["created_at_ms"] = found.revision.created_at;
        json["changed_at_ms"] = found.revision.changed_at;
        json["oldest_sent_at_ms"] = found.oldest_sent_at;
        json["counts"] = counts_json(found.counts);
        if (!found.settings.holder.empty()) {
            json["charged_to"] = found.settings.holder;
        }
        json["missing_sets"] = Json::array();
        for (const GroupId set : found.missing) {
            json["missing_sets"].push_back(set.value());
        }
        request->responder.respond(ok(json));
    });
}

void define(const QueueRequestPtr& request) {
    JsonFields body = request->body();
    JsonFields query = request->query();
    const bool any_name = query.switched_on("allow_similar");
    const auto deleting =
        query.switched_on("confirm") ? queues::Deleting::kConfirmed : queues::Deleting::kRefused;
    const std::uint64_t read = body.wide("revision", 0, kAnyRevision).value_or(kAnyRevision);
    const auto change = std::make_shared<QueueChange>(
        QueueChange{request, query.wide("revision", 0, kAnyRevision).value_or(read)});
    const std::string_view dead_letter = body.queue_name("dead_letter");
    if (request->refuse_problem() || (change->by_app() && !request->knows({dead_letter}, define))) {
        return;
    }
    const auto begin = [change, deleting](const std::string& similar) {
        change->similar = similar;
        change->request->client.catalog.change(
            change->request->queue,
            [change](queues::Definition& definition) {
                const bool edited = change->edit(definition);
                if (!change->by_app() && !definition.document.owner.empty()) {
                    definition.settings.holder = owner_for_caller(definition.document.owner);
                }
                return edited;
            },
            [change](const queues::Definition& stored) { change->answer(stored); },
            change->request->holder(), deleting);
    };
    if (request->http.method == "PUT" && !any_name) {
        request->find_similar(begin);
    } else {
        begin({});
    }
}

void erase(const QueueRequestPtr& request) {
    const auto expected = request->query().wide("revision", 0, kAnyRevision);
    if (request->refuse_problem()) {
        return;
    }
    const auto active = request->api.active_rules();
    if (active && active->find_queue(request->queue) != nullptr) {
        request->refuse({409, "declared",
                         sentence({"an active rule file declares ", request->queue,
                                   ": take it out there first, or purge the queue"})});
        return;
    }
    if (!expected) {
        erase_queue(request);
        return;
    }
    request->client.catalog.describe(
        request->queue, [request, revision = *expected](const queues::Description& found) {
            const bool changed =
                found.fault == mq::Fault::kNone && found.revision.number != revision;
            if (!request->refuse_fault(changed ? mq::Fault::kConflict : found.fault)) {
                erase_queue(request);
            }
        });
}

}  // namespace causeway::api::queue_operations
