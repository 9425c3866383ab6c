#include "gateway/program/cli/devices/client_call.h"

#include <unistd.h>

#include <algorithm>
#include <iostream>
#include <vector>

#include "core/base/digits.h"
#include "core/base/one_line.h"
#include "core/message/session_admin.h"
#include "gateway/admin/sessions/events.h"
#include "gateway/admin/sessions/handles.h"
#include "gateway/program/cli/shared/harmless_output.h"
#include "gateway/program/cli/shared/table.h"

namespace causeway::root::client_cli {
namespace {

using display::cell;
using display::counted;
using display::Json;
using Names = std::vector<std::string>;

// Of a name that still fits into a request when every byte is escaped.
constexpr std::size_t kInUrlBytesMax = 2'048;
constexpr std::size_t kUserNameShown = 32;

Json ask(const Call& call, const std::string& method, const std::string& path,
         const std::optional<std::string>& body = std::nullopt) {
    Json answer = ask_api(method, call.common.api + "/v1/" + path, body);
    for (const std::string kind : {"set", "node"}) {
        const std::string key = std::string("missing_").append(kind).append("s");
        if (answer.contains(key)) {
            std::cerr << "this is incomplete: there is no answer from " << kind << " "
                      << cell(answer, key) << "\n";
        }
    }
    return answer;
}

// The answer of the last page, with the rows of all pages up to the limit; null if one failed.
Json ask_pages(Call call, const std::string& list) {
    Json rows = Json::array();
    Json merged = Json::object();
    do {
        const std::size_t wanted = call.all ? session_admin::kPageMax : call.limit - rows.size();
        std::string path = list;
        path.append("?limit=").append(std::to_string(wanted));
        for (const auto& [key, value] : call.query) {
            if (!value.empty()) {
                path.append("&").append(key).append("=").append(escape_url(value));
            }
        }
        const Json page = ask(call, "GET", path);
        if (page.is_null()) {
            return {};
        }
        rows.insert(rows.end(), page.at(list).begin(), page.at(list).end());
        merged.erase("next");
        merged.update(page);
        call.query["after"] = page.value("next", "");
    } while (merged.contains("next") && (call.all || rows.size() < call.limit));
    merged[list] = std::move(rows);
    return merged;
}

std::string in_path(const Call& call, const std::string& text) {
    if (call.handle) {
        return text;
    }
    const bool escaped = text.size() > sessions::kShortBytesMax && text.size() <= kInUrlBytesMax;
    return escaped ? escape_url(text) : sessions::handle_of(text);
}

Json ask_client(const Call& call, const std::string& method, const std::string& below,
                const std::optional<std::string>& body = std::nullopt) {
    if (call.name.size() > kInUrlBytesMax) {  // the hub knows its handle once it has listed it
        std::size_t cut = kInUrlBytesMax;
        while (cut != 0 && (static_cast<unsigned char>(call.name[cut]) & 0xC0U) == 0x80) {
            --cut;
        }
        Call listing = call;
        listing.query["prefix"] = call.name.substr(0, cut);
        if (ask_pages(listing, "clients").is_null()) {
            return {};
        }
    }
    return ask(call, method, "clients/" + in_path(call, call.name) + below, body);
}

// Effect: prints the answer as JSON, or has `for_people` print it.
int present(const Call& call, Json answer, void (*for_people)(Json&)) {
    if (answer.is_null() || call.common.json) {
        return call.common.report(answer, "");
    }
    for_people(answer);
    if (answer.contains("next")) {
        std::cerr << "There may be more: add --all, or --after " << cell(answer, "next") << "\n";
    }
    return 0;
}

// A name that cannot be read off the screen and typed again is replaced by its handle.
void make_typeable(Json& row, const std::string& key) {
    const std::string text = row.value(key, "");
    if (row.contains("handle") && (row.contains(key + "_cut") || text.starts_with('-') ||
                                   text != first_words(text, sessions::kShortBytesMax))) {
        const std::string handle = row.value("handle", "");
        row[key] = "--handle " + (handle.starts_with('-') ? "%2D" + handle.substr(1) : handle);
    }
}

void print_list(Json& rows, const Names& columns, const char* if_empty) {
    constexpr std::size_t kPayloadShown = 48;
    for (Json& row : rows) {
        make_typeable(row, columns.front());
        row["bytes"] = row.value("payload_bytes", Json());
        row["payload"] = row.value("encoding", "") == "base64"
                             ? "(binary)"
                             : first_words(row.value("payload", ""), kPayloadShown);
    }
    if (rows.empty()) {
        std::cout << if_empty << "\n";
    } else {
        display::print_table(rows, columns);
    }
}

void flatten_client(Json& client) {
    for (const char* inner : {"connection", "identity", "counters"}) {
        client.update(client.value(inner, Json::object()));
    }
}

// Effect: flattens a client or an event, and spells out its `device` and `protocol`.
void spell_out_who(Json& row) {
    flatten_client(row);
    if (row.contains("device")) {
        row["device"] = row.value("product", "") + "/" + row.value("device", "");
    }
    if (row.contains("protocol")) {
        row["protocol"] =
            sessions::protocol_in_words(row.value("protocol", ""), row.value("websocket", false));
    }
}

void print_client(Json& client) {
    flatten_client(client);
    make_typeable(client, "client_id");
    client["since_ms"] = client.value("connected_ms", Json());
    if (client["session_expiry_s"] == kNeverExpires) {
        client["session_expiry_s"] = "never";
    }
    display::Rows rows;
    for (const Names& some :
         {Names{"client_id", "connected", "since_ms", "node", "listener", "address", "protocol"},
          Names{"tls", "websocket", "scheme", "product", "device", "username"},
          Names{"user", "filter_deliveries"},
          Names{"certificate_end_ms", "keep_alive_s", "messages_in", "messages_out", "bytes_in"},
          Names{"bytes_out", "denied_publishes", "refused_publishes", "dropped_qos0"},
          Names{"set", "session_expiry_s"},
          Names{"expires_ms", "inbox_messages", "inbox_bytes", "in_flight", "receive_maximum"},
          Names{"dropped", "subscription_count"}}) {
        const display::Rows more = display::rows_of(client, some);
        rows.insert(rows.end(), more.begin(), more.end());
    }
    display::print_rows(rows);
    if (!client["subscriptions"].empty()) {
        std::cout << "\nSubscriptions:\n";
        print_list(client["subscriptions"], {"filter", "qos", "no_local", "identifier"}, "");
    }
    if (client.contains("will")) {
        std::cout << "\nWill:\n";
        Json will = Json::array({client["will"]});
        print_list(will, {"topic", "qos", "retain", "delay_s", "due_ms", "payload"}, "");
    }
    if (!client["inbox"].empty()) {
        std::cout << "\nThe front of the inbox:\n";
        print_list(client["inbox"], {"topic", "state", "qos", "bytes", "payload"}, "");
    }
}

// Reasons are too long for a column.
void print_events(Json& events, const char* if_empty) {
    if (events.empty()) {
        std::cout << if_empty << "\n";
    }
    for (Json& event : events) {
        spell_out_who(event);
        std::cout << cell(event, "time_ms") << "  " << cell(event, "client_id") << "  "
                  << cell(event, "kind") << " at " << cell(event, "node");
        if (event.contains("address")) {
            std::cout << " from " << cell(event, "address");
        }
        if (event.contains("device") && event["device"] != event.value("client_id", "")) {
            std::cout << (event.contains("user") ? " as user " : " as device ")
                      << cell(event, "device");
        } else if (event.contains("name") && event["name"] != event.value("client_id", "")) {
            std::cout << " as " << cell(event, "name");
        }
        if (event.contains("protocol")) {
            std::cout << " with " << cell(event, "protocol");
        }
        if (event["count"] > 1) {
            std::cout << ", " << event["count"] << " times since " << cell(event, "first_ms");
        }
        std::cout << "\n";
        print_sentence("    ", cell(event, "reason") +
                                   (event.contains("remedy") ? "; " + cell(event, "remedy") : ""));
    }
}

std::string shown_name(const Call& call) { return first_words(call.name, 80); }

int print_payload(const Call& call) {
    const Json message = ask(call, "GET", "retained/" + in_path(call, call.name));
    if (message.is_null() || call.common.json) {
        return call.common.report(message, "");
    }
    if (!message.contains("payload")) {
        return print_error(
            "this token may not see payloads: use that of an operator who may publish");
    }
    std::string payload = message.value("payload", "");
    if (message.value("encoding", "") == "base64") {
        payload = from_base64(payload).value_or("");
    }
    const bool terminal = ::isatty(STDOUT_FILENO) == 1;
    std::cout << (terminal ? display::harmless_lines(payload, "") + "\n" : unfiltered(payload));
    return 0;
}

int clear_retained(const Call& call) {
    if (const int no = call.common.confirm("clear what is retained under " + shown_name(call))) {
        return no;
    }
    const std::string path = call.handle ? "retained/" + call.name
                                         : "retained?limit=1000&filter=" + escape_url(call.name);
    std::uint64_t cleared = 0;
    for (std::string after;;) {
        const Json page = ask(call, "DELETE", path + after);
        if (page.is_null()) {
            return 2;
        }
        cleared += page.at("cleared").get<std::uint64_t>();
        if (!page.contains("next")) {
            return call.common.report(Json{{"cleared", cleared}},
                                      "cleared " + counted(cleared, "retained message"));
        }
        after = "&after=" + escape_url(page.value("next", ""));
    }
}

}  // namespace

int list(const Call& call) {
    return present(call, ask_pages(call, "clients"), [](Json& answer) {
        for (Json& client : answer["clients"]) {
            spell_out_who(client);
            // A device's user name says no more than its key, and may be long.
            if (client.contains("user")) {
                client.erase("device");
            } else if (!client.contains("device")) {
                client["user"] = first_words(client.value("username", ""), kUserNameShown);
            }
            client["inbox"] = client.value("inbox_messages", Json());
        }
        print_list(answer["clients"],
                   {"client_id", "connected", "node", "address", "inbox", "dropped", "device",
                    "user", "protocol"},
                   "no clients");
    });
}

int show(const Call& call) { return present(call, ask_client(call, "GET", ""), print_client); }

int history(const Call& call) {
    return present(call, ask_client(call, "GET", "/history"), [](Json& answer) {
        print_events(answer["events"], "no node remembers this client");
    });
}

int refused(const Call& call) {
    return present(call, ask_pages(call, "refusals"), [](Json& answer) {
        print_events(answer["refusals"], "no node remembers a refusal");
    });
}

int denied(const Call& call) {
    return present(call, ask_pages(call, "denials"), [](Json& answer) {
        print_events(answer["denials"], "no node remembers a denial");
    });
}

int why(const Call& call) {
    return present(call, ask_client(call, "GET", "/why"),
                   [](Json& answer) { print_sentence("", cell(answer, "why")); });
}

int kick(const Call& call) {
    const Json answer = ask_client(call, "POST", "/kick", "{}");
    const bool kicked = answer.is_object() && answer.value("kicked", false);
    const char* said = kicked ? "closed its connection; it may connect again"
                              : "no connection of this client was found";
    return std::max(call.common.report(answer, said), kicked ? 0 : 1);
}

int ban(const Call& call) {
    Json body{{"reason", call.reason}};
    if (!call.duration.empty()) {
        body["for_s"] = display::seconds_of(call.duration).value_or(0);
        if (body["for_s"] == 0) {
            return print_error("--for: must be a duration such as 90s, 1h30m or 7d");
        }
    }
    const Json made = ask_client(call, "POST", "/ban", body.dump());
    const bool of_device = made.is_object() && made.value("kind", "") == "device";
    return call.common.report(made, of_device ? "banned the device " + cell(made, "value") +
                                                    "; `causeway ban remove device` lifts it"
                                              : "banned " + shown_name(call) +
                                                    "; `causeway ban remove client_id` lifts it");
}

int end_session(const Call& call) {
    if (const int no = call.common.confirm("end the session of " + shown_name(call) +
                                           " with its subscriptions and messages")) {
        return no;
    }
    return present(call, ask_client(call, "DELETE", "/session"), [](Json& answer) {
        std::cout << "ended the session with " << counted(answer.at("messages"), "message") << "\n";
    });
}

int clear_inbox(const Call& call) {
    if (const int no = call.common.confirm("drop the messages that wait for " + shown_name(call))) {
        return no;
    }
    return present(call, ask_client(call, "DELETE", "/inbox"), [](Json& answer) {
        std::cout << "dropped " << counted(answer.at("cleared"), "message");
        if (answer.at("left") != 0) {
            std::cout << "; left " << answer.at("left") << ", in flight or new";
        }
        std::cout << "\n";
    });
}

int unsubscribe(const Call& call) {
    const bool typed = call.handle && call.filter.find_first_of("/#?+ ") != std::string::npos;
    const std::string filter = typed ? escape_url(call.filter) : in_path(call, call.filter);
    return call.common.report(ask_client(call, "DELETE", "/subscriptions/" + filter),
                              "removed the subscription");
}

int who(const Call& call) {
    return present(call, ask_pages(call, "subscribers"), [](Json& answer) {
        print_list(answer["subscribers"], {"client_id", "connected", "qos", "filter"},
                   "no client subscribes to it");
        if (!answer["rules"].empty()) {
            std::cout << "\nRules that read it: " << cell(answer, "rules") << "\n";
        }
    });
}

int retained(const Call& call) {
    if (call.clear) {
        return clear_retained(call);
    }
    if (call.raw || call.handle) {
        return print_payload(call);
    }
    Call listing = call;
    listing.query["filter"] = call.name;
    return present(call, ask_pages(listing, "retained"), [](Json& answer) {
        print_list(answer["retained"], {"topic", "qos", "bytes", "expires_ms", "payload"},
                   "no retained messages");
    });
}

}  // namespace causeway::root::client_cli
