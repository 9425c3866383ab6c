#include "gateway/program/apply/remote.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "core/base/concat.h"
#include "core/base/one_line.h"

namespace causeway::apply {
namespace {

constexpr int kPausesMax = 150;

HubRules rules_in(const Json& answer) {
    HubRules rules{number_in(member(answer, "active")), number_in(member(answer, "canary"))};
    const Json* holder = &member(answer, "evaluated");
    for (const Json& version : member(answer, "versions")) {
        holder = member(version, "version") == rules.active ? &version : holder;
    }
    const Json& files = member(*holder, "files");
    if (!holder->is_null() && (files.is_null() || (!files.empty() && !files[0].contains("text")))) {
        rules.withheld = holder->value("files_withheld", "only who may change rules may read them");
        return rules;
    }
    for (const Json& file : files) {
        rules.files.push_back({text_in(member(file, "name")), text_in(member(file, "text"))});
    }
    return rules;
}

// Counts that lack a set could hide messages, and a list could lack objects.
bool is_partial(const Reply& reply) {
    return reply.status == 503 || !member(reply.body, "missing_sets").empty() ||
           !member(reply.body, "stale_sets").empty();
}

// The node may not yet have heard of what the step before has done.
bool is_too_early(const Step& step, const Reply& reply) {
    return member(reply.body, "code") == "declared" ||
           (reply.status == 404 && step.changes.front().key.kind == Kind::kQuota &&
            step.request.method == "PUT");
}

}  // namespace

Reply Remote::patient_get(const std::string& path) const {
    Reply reply = ports_.send({"GET", path});
    for (int pauses = 0; is_partial(reply) && pauses < kPausesMax; pauses += kPausesMax / 10) {
        for (int i = 0; i < kPausesMax / 10; ++i) {
            ports_.pause();
        }
        reply = ports_.send({"GET", path});
    }
    if (reply.error.empty() && is_partial(reply)) {
        reply.error = concat("GET ", path, ": a set does not answer; see causeway cluster status");
    }
    return reply;
}

Result<Json> Remote::get(const std::string& path) const {
    Reply reply = patient_get(path);
    if (!reply.error.empty()) {
        return fail(reply.error);
    }
    return std::move(reply.body);
}

Result<Hub> Remote::read_hub() const {
    const auto folders = get("/v1/folders");
    const auto rules = folders ? get("/v1/rules") : folders;
    if (!rules) {
        return tl::unexpected(rules.error());
    }
    Hub hub;
    hub.rules = rules_in(*rules);
    for (const Json& folder : member(*folders, "folders")) {
        Record& record = hub.folders[text_in(member(folder, "name"))];
        record.revision = number_in(member(folder, "revision"));
        member(folder, "objects").get_to(record.objects);
    }
    return hub;
}

Result<std::vector<Key>> Remote::all_keys() const {
    std::vector<Key> keys;
    for (const Kind kind : kKindsWithFiles) {
        const std::string list(names_of(kind).folder);
        for (std::string query;;) {
            const auto page = get(concat("/v1/", list, query));
            if (!page) {
                return tl::unexpected(page.error());
            }
            for (const Json& one : member(*page, list)) {
                keys.push_back({kind, text_in(member(one, names_of(kind).name_key))});
            }
            if (!page->contains("next")) {
                break;
            }
            query = "?after=" + text_in(member(*page, "next"));
        }
    }
    return keys;
}

Result<> Remote::read_objects(const std::vector<Key>& keys, Hub& hub) const {
    for (const Key& key : keys) {
        Reply reply = patient_get(key.path());
        if (reply.status == 404) {
            continue;
        }
        if (!reply.error.empty() || reply.body.contains("problem")) {
            return fail(
                concat(key.text(), ": ", reply.error, text_in(member(reply.body, "problem"))));
        }
        hub.objects[key] = std::move(reply.body);
        if (auto read = key.kind == Kind::kTopic ? read_subscriptions(key, hub) : Result<>();
            !read) {
            return read;
        }
    }
    return {};
}

Result<> Remote::read_subscriptions(const Key& topic, Hub& hub) const {
    for (Json one : member(hub.find(topic), "subscriptions")) {
        const Key key{Kind::kSubscription, concat(topic.name, "/", text_in(one["name"]))};
        one.erase("name");
        if (one["queue"] == key.endpoint_queue().name) {
            const Reply queue = patient_get(key.endpoint_queue().path());
            if (!queue.error.empty() && queue.status != 404) {
                return fail(concat(key.text(), ": ", queue.error));
            }
            if (const Json& endpoint = member(queue.body, "push"); endpoint.is_object()) {
                one.erase("queue");
                one.update(endpoint);
            }
        }
        hub.objects[key] = std::move(one);
    }
    return {};
}

Result<> Remote::check_rules(const Step& step, Lines& problems) const {
    const Reply reply =
        ports_.send({"POST", "/v1/rules/check", {{"files", member(step.request.body, "files")}}});
    if (!reply.error.empty()) {
        return fail(reply.error);
    }
    const auto place = [](const Json& one) {
        return concat(kRulesFolder, text_in(member(one, "file")), ":",
                      number_in(member(one, "line")));
    };
    for (const Json& one : member(reply.body, "errors")) {
        problems.push_back(concat(place(one), ":", number_in(member(one, "column")), ": ",
                                  text_in(member(one, "message"))));
    }
    // A rule that stays as it is holds nothing up, and one that is disabled can pass no test.
    for (const Json& test : member(member(reply.body, "tests"), "results")) {
        const Key rule{Kind::kRule, text_in(member(test, "rule"))};
        if (member(test, "passed") == false &&
            !text_in(member(test, "difference")).starts_with("the rule is disabled") &&
            std::ranges::count(step.changes, rule, &Change::key) != 0) {
            problems.push_back(concat(place(test), ": ", rule.text(), " fails its test ",
                                      text_in(member(test, "test")),
                                      "; `causeway rules test` shows how"));
        }
    }
    return {};
}

Result<Lines> Remote::check(const Plan& plan) const {
    Lines problems;
    for (const Step& step : plan.steps) {
        const Key& key = step.changes.front().key;
        const bool removes = step.request.method == "DELETE";
        Result<Json> found = Json();
        if (is_in_rule_files(key.kind)) {
            found = check_rules(step, problems).map([] { return Json(); });
        } else if (key.kind == Kind::kProduct && removes) {
            found = get("/v1/devices?max=1&product=" + key.name);
        } else if (key.kind == Kind::kQuota && !removes && key.name.starts_with("@token:")) {
            found = get("/v1/usage?owner=" + key.path().substr(key.path().rfind('/') + 1));
        }
        if (!found) {
            return tl::unexpected(found.error());
        }
        if (!member(*found, "devices").empty()) {
            problems.push_back(key.text() +
                               " has devices, so it cannot be removed; delete them "
                               "first, or keep the product with --release");
        }
        if (std::ranges::any_of(member(*found, "owners"),
                                [](const Json& owner) { return owner.contains("gone"); })) {
            problems.push_back(key.text() +
                               ": this hub has no such token; write the owner as a "
                               "value, such as \"@token:%{billing}\"");
        }
    }
    return problems;
}

Reply Remote::take(const Step& step, bool confirmed) const {
    if (is_in_rule_files(step.changes.front().key.kind)) {
        // `confirm` would also end rules and delete messages that the folder does not manage.
        Request request = step.request;
        if (confirmed) {
            std::ranges::copy(step.declared, std::back_inserter(request.body["may_delete"]));
        }
        return ports_.send(request);
    }
    Reply reply = ports_.send(step.request);
    for (int pauses = 0; is_too_early(step, reply) && pauses < kPausesMax; ++pauses) {
        ports_.pause();
        reply = ports_.send(step.request);
    }
    if (member(reply.body, "code") == "would_delete" && (confirmed || step.deletes)) {
        Request again = step.request;
        again.path += again.path.contains('?') ? "&confirm=true" : "?confirm=true";
        reply = ports_.send(again);
    }
    return reply;
}

Result<Lines> Remote::await_rules(std::uint64_t version) const {
    for (int pauses = 0;; ++pauses) {
        const auto rules = get("/v1/rules?brief=true");
        if (!rules) {
            return tl::unexpected(rules.error());
        }
        Lines behind;
        for (const Json& node : member(*rules, "nodes")) {
            if (number_in(member(node, "active")) < version) {
                behind.push_back(member(node, "node").dump());
            }
        }
        if (behind.empty() || pauses == kPausesMax) {
            return behind;
        }
        ports_.pause();
    }
}

Result<> Remote::store(const std::string& folder, const Record& wanted, Record& held) const {
    if (wanted.objects == held.objects) {
        return {};
    }
    const Reply reply = ports_.send({"PUT",
                                     concat("/v1/folders/", folder, "?revision=", held.revision),
                                     {{"objects", wanted.objects}}});
    if (!reply.error.empty()) {
        return fail(concat("the hub's record of the folder ", folder, ": ", reply.error));
    }
    held = {number_in(member(reply.body, "revision")), wanted.objects};
    return {};
}

}  // namespace causeway::apply
