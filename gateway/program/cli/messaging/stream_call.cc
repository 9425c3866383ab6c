// Showing, changing and deleting streams and consumer groups.
#include "gateway/program/cli/messaging/stream_call.h"

#include <iostream>

#include "core/base/one_line.h"
#include "core/streaming/settings.h"

namespace causeway::root::stream_cli {
namespace {

using display::cell;
using display::print_table;

void print_facts(const std::string& title, const Json& object,
                 const std::vector<std::string>& names) {
    std::cout << title << "\n";
    display::print_rows(display::rows_of(object, names), "  ");
}

void print_any(const Json& rows, const std::vector<std::string>& names) {
    if (!rows.empty()) {
        std::cout << "\n";
        print_table(rows, names);
    }
}

Json with_counts(Json rows) {
    for (Json& row : rows) {
        row.update(Json(row.at("counts")));
    }
    return rows;
}

std::string span_text(const Json& span) {
    if (span.is_null()) {
        return "unlimited";
    }
    const auto ms = span.get<std::uint64_t>();
    return ms % 1000 == 0 ? display::duration_text(ms / 1000) : span.dump() + "ms";
}

void print_settings(Json stream) {
    // Only a written age ends the newest record of a key.
    if (stream.value("compact", false) && stream.value("retention_kind", "written") != "written" &&
        stream.at("retention_ms") == streaming::kDefaultRetentionMs) {
        stream["retention_ms"] = nullptr;
    }
    streaming::Settings defaults;
    std::vector<std::string> names;
    for (const Setting& setting : table_of(defaults)) {
        const std::string key(setting.key);
        const Json condition = stream.value(std::string(setting.applies), Json(true));
        if (stream.contains(key) && condition != Json(false) && condition != Json("")) {
            names.push_back(key);
            stream[key] = key.ends_with("_ms") ? Json(span_text(stream[key])) : stream[key];
        }
    }
    print_facts(stream.value("declared", false) ? "Settings, from a rule file" : "Settings", stream,
                names);
}

// Effect: shows the `column` that each partition would get, asks, and POSTs again to do it.
int move_offsets(const Call& call, const std::string& column, const std::string& what,
                 const std::string& done) {
    Json body = call.body;
    if (!call.yes) {
        const Json plan = call.ask("POST", "/" + call.verb, body);
        if (plan.is_null()) {
            return 2;
        }
        if (!call.json) {
            print_table(plan.at("offsets"), {"partition", column});
        }
        if (const int refused = call.confirm(what); refused != 0) {
            return refused;
        }
    }
    body["confirm"] = true;
    return call.report(call.ask("POST", "/" + call.verb, body), done);
}

}  // namespace

int list_streams(const Call& call) {
    return call.show("", [](const Json& answer) {
        print_table(with_counts(answer.at("streams")),
                    {"name", "partitions", "retained", "bytes", "appended"});
    });
}

int change_stream(const Call& call) {
    const Json change = call.with_settings();
    if (change.is_object() && change.empty()) {
        std::cerr << "name something to change; --help lists the settings\n";
    }
    return change.empty() ? 2 : call.change("PATCH", "", change, "changed stream " + call.name);
}

int show_stream(const Call& call) {
    return call.show("", [&call](const Json& stream) {
        print_facts("Stream " + call.name, stream,
                    {"created_at_ms", "reaches_back_to_ms", "gives_way"});
        print_facts("Records", stream.at("counts"),
                    {"retained", "bytes", "appended", "expired", "compacted", "deleted"});
        print_settings(stream);
        if (!stream.value("publish_topic", "").empty()) {
            // Apps may not ask for this.
            if (const auto told = send_request("GET", call.url("/publishing"));
                told.status == 200) {
                print_facts("To MQTT", Json::parse(told.body),
                            {"published", "behind", "waiting", "unfit", "missed"});
            }
        }
        print_any(with_counts(stream.at("offsets")),
                  {"partition", "set", "start", "end", "retained", "bytes", "oldest_at_ms"});
        Json groups = stream.at("groups");
        for (Json& group : groups) {
            group["group"] = group.at("name");
        }
        print_any(groups, {"group", "state", "members", "lag", "unread"});
    });
}

int truncate_stream(const Call& call) {
    const std::string which = call.body.contains("before")
                                  ? "the records before offset " + cell(call.body, "before")
                                  : "all records";
    return move_offsets(call, "start", "remove " + which + " in these partitions of " + call.name,
                        "truncated stream " + call.name);
}

int list_groups(const Call& call) {
    return call.show("", [](const Json& answer) {
        print_table(answer.at("groups"), {"name", "state", "members", "lag"});
    });
}

int show_group(const Call& call) {
    return call.show("", [](const Json& group) {
        print_facts("Consumer group " + cell(group, "name"), group,
                    {"state", "lag", "generation", "protocol"});
        print_any(group.at("offsets"),
                  {"stream", "partition", "offset", "end", "lag", "committed_at_ms"});
        print_any(group.at("members"), {"client_id", "host", "instance", "id"});
    });
}

int reset_group(const Call& call) {
    if (!call.body.contains("to") && !call.body.contains("since")) {
        return print_error("say where the group goes on, with either --to or --since");
    }
    const std::string what = "group " + one_line(call.name);
    return move_offsets(call, "offset", "move " + what + " to these offsets", "reset " + what);
}

int erase_group(const Call& call) {
    const std::string what = "group " + one_line(call.name);
    const int refused = call.confirm("delete " + what + " with its offsets");
    return refused != 0 ? refused : call.report(call.ask("DELETE", ""), "deleted " + what);
}

}  // namespace causeway::root::stream_cli
