// Reading and writing the records of a stream.
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <iostream>
#include <iterator>
#include <limits>
#include <thread>

#include "core/base/digits.h"
#include "core/message/topic.h"
#include "gateway/program/cli/messaging/stream_call.h"
#include "gateway/program/cli/shared/harmless_output.h"
#include "gateway/program/cli/shared/standard_output.h"

namespace causeway::root::stream_cli {
namespace {

constexpr std::uint64_t kRecordsAtOnceMax = 10'000;
constexpr std::size_t kWrittenBytesAtOnce = 256U << 10;

void print_record(const Call& call, const Json& record) {
    static const bool at_terminal = ::isatty(STDOUT_FILENO) == 1;
    if (call.json) {
        display::print_json(record);
        return;
    }
    const bool binary = record.contains("value_base64");
    const Json& value = record.at(binary ? "value_base64" : "value");
    const std::string text = value.is_null() ? "" : value.get<std::string>();
    if (at_terminal) {
        std::cout << (binary ? "(base64) " : "") << display::harmless_lines(text, "") << "\n";
    } else {
        std::cout << unfiltered(binary ? from_base64(text).value_or("") : text) << "\n";
    }
}

// Null when it failed, and stderr says why. Who follows waits for a hub that was there before.
Json next_page(const Call& call, HttpClient& client, const Json& wanted) {
    for (bool told = false;; told = true) {
        const HttpAnswer answer = client.request("POST", call.url("/read"), wanted.dump());
        const bool passing = answer.status == 503 || !answer.error.empty();
        if (!passing || !call.follow || !wanted.contains("after")) {
            return json_or_null(answer);
        }
        if (!told) {
            std::cerr << "the hub does not answer; waiting for it\n";
        }
        std::this_thread::sleep_for(std::chrono::seconds(1));
    }
}

Json record_with(const Call& call, const std::string& value) {
    Json record = call.body;
    if (valid_utf8(value)) {
        record["value"] = value;
    } else {
        record["value_base64"] = to_base64(value);
    }
    return record;
}

}  // namespace

int read_records(const Call& call) {
    const std::uint64_t max = call.body.value("max", std::numeric_limits<std::uint64_t>::max());
    HttpClient client;
    Json wanted = call.body;
    std::uint64_t shown = 0;
    for (bool more = true; more && shown < max;) {
        wanted["max"] = std::min(max - shown, kRecordsAtOnceMax);
        const Json page = next_page(call, client, wanted);
        if (page.is_null()) {
            return 2;
        }
        for (const Json& partition : page.at("overtaken")) {
            std::cerr << "records of partition " << partition << " went before they were read\n";
        }
        for (const Json& record : page.at("records")) {
            print_record(call, record);
            ++shown;
        }
        if (const int fault = end_output(); fault != 0) {
            return fault;
        }
        more = call.follow || page.value("more", false);
        wanted = {{"after", page.at("next")}, {"wait_s", call.follow ? 20 : 0}};
    }
    if (shown == 0) {
        std::cerr << "no record\n";
    }
    return shown == 0 ? 1 : 0;
}

int write_record(const Call& call) {
    std::string value = call.payload;
    if (value == "-") {
        value.assign(std::istreambuf_iterator<char>(std::cin), {});
    }
    const Json record = call.body.contains("value") ? call.body : record_with(call, value);
    const Json answer = call.ask("POST", "/records", {{"records", Json::array({record})}});
    if (answer.is_null()) {
        return 2;
    }
    const Json& stored = answer.at("results").at(0);
    return call.report(stored, "partition " + display::cell(stored, "partition") + ", offset " +
                                   display::cell(stored, "offset"));
}

// All lines go where the first went, and so keep their order.
int write_lines(const Call& call) {
    Call next = call;
    std::uint64_t written = 0;
    for (;;) {
        Json records = Json::array();
        std::size_t bytes = 0;
        for (std::string line; bytes < kWrittenBytesAtOnce && records.size() < kRecordsAtOnceMax &&
                               std::getline(std::cin, line);) {
            if (written == 0 && records.empty() && line.starts_with("\xEF\xBB\xBF")) {
                line.erase(0, 3);
            }
            if (line.ends_with('\r')) {
                line.pop_back();
            }
            bytes += records.emplace_back(record_with(next, line)).dump().size();
        }
        if (records.empty()) {
            return call.report({{"written", written}},
                               "wrote " + display::counted(written, "record"));
        }
        const Json answer = call.ask("POST", "/records", {{"records", records}});
        if (answer.is_null()) {
            std::cerr << "that was after " << display::counted(written, "written line") << "\n";
            return 2;
        }
        written += records.size();
        next.body["partition"] = answer.at("results").at(0).at("partition");
    }
}

}  // namespace causeway::root::stream_cli
