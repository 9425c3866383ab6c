// Making, showing, changing and deleting queues, topics and subscriptions.
#include <iostream>
#include <utility>

#include "gateway/program/cli/shared/queue_call.h"

#include "gateway/program/cli/shared/table.h"
#include "gateway/queues/client/settings.h"

namespace causeway::root::queue_cli {
namespace {

void print_section(const std::string& title, const Rows& rows) {
    std::cout << title << "\n";
    print_rows(rows, "  ");
}

// So that what is not used takes no line.
Json without_zeros(const Json& object) {
    Json used = Json::object();
    for (const auto& item : object.items()) {
        if (item.value() != 0 && item.value() != Json(false)) {
            used[item.key()] = item.value();
        }
    }
    return used;
}

void print_queue(const Json& queue) {
    Json shown = without_zeros(queue);
    shown.emplace("visibility_timeout_s", 0U);
    shown.emplace("retention_s", "until acknowledged");
    shown["set_by_a_rule_file"] = queue.value("declared", Json());
    Json counts = without_zeros(queue.at("counts"));
    for (const char* always : {"messages", "ready", "leased", "sent", "acknowledged"}) {
        counts.emplace(always, 0);
    }
    counts["oldest_sent_at_ms"] = queue.value("oldest_sent_at_ms", Json());
    print_section("Now", rows_of(counts, {"messages", "ready", "leased", "delayed", "behind",
                                          "bytes", "oldest_sent_at_ms", "kept", "kept_bytes",
                                          "transactions", "prepared"}));
    print_section("So far", rows_of(counts, {"sent", "duplicates", "acknowledged", "expired",
                                             "dead_lettered", "redriven", "rewound", "purged"}));
    queues::Definition defaults;
    std::vector<std::string> names;
    for (const Setting& setting : table_of(defaults)) {
        if (setting.group != "Ownership") {
            names.emplace_back(setting.key);
        }
    }
    names.emplace_back("set_by_a_rule_file");
    print_section("Settings", rows_of(shown, names));
}

void print_topic(const Json& topic) {
    print_section("So far", rows_of(topic, {"published", "unmatched", "copies"}));
    if (topic.at("subscriptions").empty()) {
        std::cout << "It has no subscription, so what is published is not stored.\n";
        return;
    }
    Rows rows{{"NAME", "QUEUE", "TAGS", "BINDING KEYS"}};
    for (const Json& one : topic.at("subscriptions")) {
        rows.push_back(
            {cell(one, "name"), cell(one, "queue"), cell(one, "tags"), cell(one, "binding_keys")});
    }
    print_section("Subscriptions", rows);
}

// What is lost with a queue, topic or stream.
std::string content_of(const std::string& kind, const Json& found) {
    if (kind == "topic") {
        return counted(found.at("subscriptions").size(), "subscription") +
               " and what waits for their endpoints";
    }
    const Json& counts = found.at("counts");
    return kind == "stream" ? counted(counts.at("retained"), "record")
                            : counted(counts.at("messages"), "message") + " and " +
                                  counted(counts.at("transactions"), "open transaction");
}

}  // namespace

// With revision 0 it cannot replace what somebody else has made.
int create(const Call& call) {
    const Json settings = call.with_settings();
    if (settings.is_null()) {
        return 2;
    }
    const auto sent = send_confirming(
        "PUT", call.url(call.allow_similar ? "?revision=0&allow_similar" : "?revision=0"),
        settings.dump(), call.yes);
    if (!sent) {
        return sent.error();
    }
    const HttpAnswer& answer = *sent;
    const Json told = Json::parse(answer.body, nullptr, false);
    const std::string code = told.is_object() ? told.value("code", "") : "";
    const std::string what = call.kind + " " + call.name;
    if (code == "conflict") {
        std::cerr << what << " exists already; change it with `causeway " << call.kind
                  << (call.kind == "stream" ? " set`\n" : " update`\n");
        return 2;
    }
    if (!good(answer)) {
        std::cerr << (code == "similar_name" ? "If you want both, add --allow-similar\n" : "");
        return 2;
    }
    return call.report(told, answer.status == 201
                                 ? "created " + what
                                 : what + " was there, and has these settings now");
}

// The API replaces a setting as a whole, but --grant or --label names one entry of it.
int update(const Call& call) {
    Json change = call.with_settings();
    if (change.is_object() && change.empty()) {
        std::cerr << "name something to change; --help lists the settings\n";
    }
    const Json before = change.empty() ? Json() : call.ask("GET", "");
    if (before.is_null()) {
        return 2;
    }
    const Json rights = call.body.value("rights", Json::object());
    for (const auto& item : rights.items()) {
        if (item.value().is_null() && !before.at("rights").contains(item.key())) {
            return print_error("--revoke: nothing is granted to " + item.key() + "; `causeway " +
                               call.kind + " describe` shows the rights");
        }
    }
    for (const auto& item : change.items()) {
        if (item.value().is_object()) {
            Json whole = before.value(item.key(), Json());
            whole.merge_patch(item.value());
            item.value() = std::move(whole);
        }
    }
    const bool topic = call.kind == "topic";
    if (topic) {
        for (const char* kept : {"owner", "rights", "description", "labels"}) {
            change.emplace(kept, before.value(kept, Json("")));
        }
    }
    change.emplace("revision", before.at("revision"));
    return call.change(topic ? "PUT" : "PATCH", "", change,
                       "updated " + call.kind + " " + call.name);
}

int describe(const Call& call) {
    return call.show("", [&call](const Json& answer) {
        const bool topic = call.kind == "topic";
        print_section((topic ? "Topic " : "Queue ") + call.name,
                      rows_of(answer, {"description", "created_at_ms", "changed_at_ms", "owner",
                                       "charged_to", "rights", "labels"}));
        (topic ? print_topic : print_queue)(answer);
    });
}

int erase(const Call& call) {
    const std::string what = call.kind + " " + call.name;
    if (!call.yes) {
        const Json found = call.ask("GET", "");
        if (found.is_null()) {
            return 2;
        }
        warn_of_missing_sets(found);
        const std::string content = content_of(call.kind, found);
        if (const int refused = call.confirm("delete " + what + " with " + content); refused != 0) {
            return refused;
        }
    }
    return call.report(call.ask("DELETE", ""), "deleted " + what);
}

int list_queues(const Call& call) {
    const Json answer = call.ask("GET", "");
    if (answer.is_null() || call.json) {
        return print_answer(answer);
    }
    Rows rows{{"QUEUE", "MESSAGES", "LEASED", "SENT", "ACKED"}};
    for (const Json& queue : answer.at("queues")) {
        rows.push_back({cell(queue, "name"), cell(queue, "messages"), cell(queue, "leased"),
                        cell(queue, "sent"), cell(queue, "acknowledged")});
    }
    print_list(rows, {"%-30 %9 %10 %10 %10"});
    warn_of_missing_sets(answer);
    return 0;
}

int list_topics(const Call& call) {
    Json topics = call.ask_pages("", "topics");
    if (topics.is_null()) {
        return 2;
    }
    if (call.json) {
        return call.report({{"topics", topics}}, "");
    }
    for (Json& topic : topics) {
        topic["subscriptions"] = topic.at("subscriptions").size();
    }
    print_table(topics, {"name", "subscriptions", "published", "unmatched", "copies"});
    return 0;
}

int subscribe(const Call& call) {
    const Json subscription = call.with_settings();
    if (subscription.is_null()) {
        return 2;
    }
    if (subscription.contains("queue") == subscription.contains("url")) {
        return print_error("say where the copies go, with either --queue or --url");
    }
    return call.change("PUT", "/subscriptions/" + escape_url(call.id), subscription,
                       "subscribed " + call.id + " to topic " + call.name);
}

int unsubscribe(const Call& call) {
    return call.change("DELETE", "/subscriptions/" + escape_url(call.id), Json::object(),
                       "unsubscribed " + call.id + " from topic " + call.name);
}

}  // namespace causeway::root::queue_cli
