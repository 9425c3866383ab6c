// Sending, receiving, settling and looking at messages, and their transactions.
#include <unistd.h>

#include <algorithm>
#include <iostream>
#include <iterator>
#include <limits>
#include <map>

#include "core/base/digits.h"
#include "core/base/one_line.h"
#include "core/message/topic.h"
#include "core/queue/queue.h"
#include "gateway/program/cli/shared/harmless_output.h"
#include "gateway/program/cli/shared/queue_call.h"
#include "gateway/program/cli/shared/standard_output.h"

namespace causeway::root::queue_cli {
namespace {

Json message_to_send(const Call& call) {
    std::string payload = call.payload;
    if (payload == "-") {
        payload.assign(std::istreambuf_iterator<char>(std::cin), {});
    }
    Json message = call.body;
    message["payload"] = payload;
    if (!valid_utf8(payload)) {  // JSON has no other bytes
        message["payload"] = to_base64(payload);
        message["encoding"] = "base64";
    }
    return message;
}

// False: all receipts were good.
bool tell_failed(const Json& answer) {
    const Json& failed = answer.at("failed");
    const Json errors = answer.value("errors", Json::array());
    for (std::size_t i = 0; i < failed.size(); ++i) {
        std::cerr << "receipt " << failed[i] << ": "
                  << (i < errors.size() ? cell(errors[i], "error") : "it did nothing") << "\n";
    }
    return !failed.empty();
}

void print_received(const Call& call, const Json& message) {
    const std::string payload = message.at("payload");
    if (call.json) {
        print_json(message);
    } else if (call.receipts) {  // one line, or a payload could pass for a receipt
        std::cout << cell(message, "receipt") << "\t" << one_line(payload) << "\n";
    } else {
        std::cout << (::isatty(STDOUT_FILENO) == 1 ? harmless_lines(payload, "")
                                                   : unfiltered(payload))
                  << "\n";
    }
}

std::string whole_id(const Json& message) {
    return cell(message, "set") + "." + cell(message, "id");
}

std::string marked_payload(const Json& message) {
    return (message.at("encoding") == "base64" ? "(base64) " : "") +
           message.at("payload").get<std::string>();
}

void print_in_full(const Json& message) {
    Rows rows = rows_of(message, {"state", "uid", "sent_at_ms", "visible_at_ms", "receive_count",
                                  "key", "tags", "attributes", "deduplication_id", "topic",
                                  "clientid", "reason", "source", "first_sent_at_ms"});
    for (const Json& attempt : message.value("attempts", Json::array())) {
        rows.push_back(
            {"attempt",
             cell(attempt, "ended_at_ms") + " " + cell(attempt, "end") +
                 (attempt.contains("consumer") ? " by " + cell(attempt, "consumer") : "") +
                 (attempt.contains("note") ? ": " + cell(attempt, "note") : "")});
    }
    std::cout << "Message " << whole_id(message) << "\n";
    print_rows(rows, "  ");
    std::cout << "  | " << harmless_lines(marked_payload(message), "  | ") << "\n";
}

void print_page(const Call& call, Json messages) {
    if (call.json || call.verb == "peek") {
        std::for_each(messages.begin(), messages.end(), call.json ? print_json : print_in_full);
        return;
    }
    std::vector<std::string> columns{"id", "state", "sent_at_ms", "receives"};
    for (const char* name : {"key", "reason"}) {
        if (std::any_of(messages.begin(), messages.end(),
                        [name](const Json& one) { return one.contains(name); })) {
            columns.emplace_back(name);
        }
    }
    columns.emplace_back("payload");
    for (Json& message : messages) {
        message["id"] = whole_id(message);
        message["receives"] = message.at("receive_count");
        message["key"] = first_words(message.value("key", ""), 20);
        message["reason"] = first_words(message.value("reason", ""), 24);
        message["payload"] = first_words(marked_payload(message), 48);
    }
    if (!messages.empty()) {
        print_table(messages, columns);
    }
}

std::string transaction_path(const Call& call) { return "/transactions/" + escape_url(call.id); }

}  // namespace

int send_message(const Call& call) {
    const Json message = message_to_send(call);
    if (!call.id.empty()) {
        const Json answer =
            call.ask("PUT", transaction_path(call), {{"messages", Json::array({message})}});
        return answer.is_null() ? 2
                                : call.report(answer, cell(answer, "state") + " transaction " +
                                                          cell(answer, "id"));
    }
    const Json answer = call.ask("POST", "/messages", message);
    if (answer.is_null()) {
        return 2;
    }
    if (answer.value("duplicate", false) && !call.json) {
        std::cerr << "a duplicate: it was not stored again\n";
    }
    return call.report(answer, cell(answer, "id"));
}

int publish(const Call& call) {
    const Json answer = call.ask("POST", "/messages", message_to_send(call));
    if (answer.is_null()) {
        return 2;
    }
    if (answer.value("duplicate", false)) {
        return call.report(answer, "a duplicate: it was not stored again");
    }
    return call.report(answer, answer.at("copies") == 0
                                   ? "no subscription wants it, so it was not stored"
                                   : "copied to " + counted(answer.at("copies"), "queue"));
}

int receive(const Call& call) {
    Json wanted = call.body;
    if (wanted.value("visibility_timeout_s", 0U) == 0) {
        wanted.erase("visibility_timeout_s");
    }
    const Json answer = call.ask("POST", "/receive", wanted);
    if (answer.is_null()) {
        return 2;
    }
    Json receipts = Json::array();
    for (const Json& message : answer.at("messages")) {
        receipts.push_back(message.at("receipt"));
        print_received(call, message);
    }
    if (receipts.empty()) {
        std::cerr << "no message\n";
        return 1;
    }
    // Printed first, acknowledged after: a crash in between shows a message again, never loses it.
    const int fault = end_output("nothing is acknowledged, the messages come back");
    if (fault != 0 || call.keep || call.receipts) {
        return fault;
    }
    const Json acknowledged = call.ask("POST", "/ack", {{"receipts", receipts}});
    if (acknowledged.is_null()) {
        return 2;
    }
    tell_failed(acknowledged);
    return 0;
}

int settle(const Call& call) {
    const std::map<std::string, std::string> counted_as{{"ack", "acknowledged"},
                                                        {"extend", "extended"},
                                                        {"release", "released"},
                                                        {"retry", "retried"},
                                                        {"reject", "rejected"}};
    const Json answer = call.ask("POST", "/" + call.verb, call.body);
    if (answer.is_null()) {
        return 2;
    }
    const std::string& done = counted_as.at(call.verb);
    const int code = call.report(answer, done + " " + counted(answer.at(done), "message"));
    return tell_failed(answer) ? 1 : code;
}

int look(const Call& call) {
    const std::uint64_t usual = call.verb == "peek" ? 1 : 20;
    const std::uint64_t max =
        call.all ? std::numeric_limits<std::uint64_t>::max() : call.body.value("max", usual);
    Json parameters = call.body;
    parameters.update(call.filter);
    std::uint64_t shown = 0;
    bool more = true;
    while (more && shown < max && std::cout.good()) {
        parameters["max"] = std::min<std::uint64_t>(max - shown, mq::kReceiveMax);
        const Json page = call.ask("GET", "/messages" + query_text(parameters));
        if (page.is_null()) {
            return 2;
        }
        print_page(call, page.at("messages"));
        shown += page.at("messages").size();
        more = page.contains("next");
        parameters["after"] = page.value("next", "");
    }
    if (more && call.verb == "browse") {
        std::cerr << "there may be more: add --after " << cell(parameters, "after")
                  << ", or --all\n";
    }
    if (shown == 0) {
        std::cerr << "no message\n";
    }
    return shown == 0 ? 1 : 0;
}

int list_transactions(const Call& call) {
    const bool one = !call.id.empty();
    const Json answer = one ? call.ask("GET", transaction_path(call))
                            : call.ask_pages("/transactions", "transactions");
    if (answer.is_null()) {
        return 2;
    }
    if (call.json) {
        return call.report(one ? answer : Json{{"transactions", answer}}, "");
    }
    Json all = one ? Json::array({answer}) : answer;
    for (Json& transaction : all) {
        transaction["next_check"] = cell(transaction, "check_at_ms");
    }
    print_table(all, {"id", "state", "prepared_at_ms", "messages", "checks", "next_check", "key"});
    return 0;
}

int decide(const Call& call) {
    return call.report(
        call.ask("POST", transaction_path(call) + "/" + call.verb, Json::object()),
        (call.verb == "commit" ? "committed transaction " : "rolled back transaction ") +
            one_line(call.id));
}

}  // namespace causeway::root::queue_cli
