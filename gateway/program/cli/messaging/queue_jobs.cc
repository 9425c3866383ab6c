// Work on many messages of a queue at once: rewind, redrive and purge.
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <iostream>
#include <thread>
#include <utility>

#include "gateway/program/cli/shared/harmless_output.h"
#include "gateway/program/cli/shared/queue_call.h"

namespace causeway::root::queue_cli {
namespace {

bool is_running(const Json& job) {
    return job.at("state") != "done" && job.at("state") != "cancelled";
}

std::uint64_t count_in(const Json& job, const char* key) {
    return job.value(key, std::uint64_t{0});
}

// The messages that their rule has filtered out, and that are still parked.
std::uint64_t still_filtered(const Json& job) {
    return job.contains("discard_filtered") ? 0 : count_in(job, "filtered");
}

std::string result_of(const Json& job) {
    if (job.at("kind") == "drop") {
        return "deleted " + counted(job.at("done"), "message");
    }
    if (!job.contains("delivered")) {
        return (job.at("kind") == "redrive" ? "moved " : "brought back ") +
               counted(job.at("done"), "message");
    }
    const std::uint64_t judged =
        count_in(job, "delivered") + count_in(job, "filtered") + count_in(job, "parked_again");
    const std::uint64_t others = count_in(job, "done") - std::min(judged, count_in(job, "done"));
    return "delivered " + counted(job.at("delivered"), "message") +
           (job.contains("discard_filtered") ? ", filtered out and discarded "
                                             : ", filtered out ") +
           cell(job, "filtered") + ", parked again " + cell(job, "parked_again") +
           (others == 0 || is_running(job) ? "" : ", moved " + std::to_string(others) + " more");
}

std::string progress_of(const Json& job) {
    const bool redrive = job.at("kind") == "redrive";
    std::string text =
        result_of(job) + ", looked at " + cell(job, "seen") + " of " + cell(job, "total");
    if (job.at("skipped") != 0) {
        text += ", skipped " + cell(job, "skipped") +
                (redrive ? " (leased, or in need of --to)" : " (older than the retention)");
    }
    if (job.at("state") == "target_full") {
        text += "; the target is full";
    }
    return job.at("state") == "cancelled" ? "cancelled: " + text : text;
}

// The job at its end. Null: the hub has not answered for longer than an election takes.
Json follow(const Call& call, Json job) {
    constexpr int kFailuresMax = 15;
    const std::string url = call.url("/jobs/" + cell(job, "id"));
    const bool terminal = ::isatty(STDERR_FILENO) == 1;
    std::cerr << "The job goes on if you leave. To stop it: causeway queue jobs " << call.name
              << " --cancel " << cell(job, "id") << "\n";
    HttpClient client;
    HttpAnswer answer;
    std::string shown;
    int failures = 0;
    for (int pause_ms = 100; is_running(job) && failures < kFailuresMax;
         pause_ms = std::min(2 * pause_ms, 1'000)) {
        if (std::string line = progress_of(job); line != shown) {
            std::cerr << (terminal ? unfiltered("\r\x1b[K") + line : line + "\n");
            shown = std::move(line);
        }
        std::this_thread::sleep_for(std::chrono::milliseconds(pause_ms));
        answer = client.request("GET", url);
        failures = answer.status == 200 ? 0 : failures + 1;
        if (failures == 0) {
            job = Json::parse(answer.body);
        }
    }
    std::cerr << (terminal ? unfiltered("\r\x1b[K") : "");
    return good(answer) ? job : Json();
}

}  // namespace

int start_job(const Call& call) {
    Json order = call.body;
    if (!call.filter.empty()) {
        order["filter"] = call.filter;
    }
    const bool one = order.contains("id");
    if (call.verb == "redrive" && call.all == (one || !call.filter.empty())) {
        return print_error(
            "say which messages to move: either --all, or --id or a filter such as --reason");
    }
    Json job = call.ask("POST", "/" + call.verb, order);
    if (!job.is_null() && !call.detach && is_running(job)) {
        job = follow(call, job);
    }
    if (job.is_null()) {
        return 2;
    }
    if (call.detach) {
        return call.report(job, cell(job, "id"));
    }
    const int code = call.report(job, progress_of(job));
    if (still_filtered(job) != 0) {
        std::cerr << "What the rule filters out stays parked. Fix its FROM or WHERE, or redrive "
                     "with --discard-filtered.\n";
    }
    const bool parked = still_filtered(job) + count_in(job, "parked_again") != 0;
    return job.at("state") == "cancelled" || parked || (one && job.at("done") == 0) ? 1 : code;
}

int drop(const Call& call) {
    Json job = call.ask("DELETE", "/messages?id=" + escape_url(call.id));
    if (!job.is_null() && is_running(job)) {
        job = follow(call, job);
    }
    if (job.is_null()) {
        return 2;
    }
    const int code = call.report(job, result_of(job));
    return job.at("done") == 0 ? 1 : code;
}

int jobs(const Call& call) {
    if (!call.id.empty()) {
        const Json job = call.ask("DELETE", "/jobs/" + escape_url(call.id));
        return job.is_null() ? 2 : call.report(job, progress_of(job));
    }
    return call.show("/jobs", [](const Json& answer) {
        print_table(answer.at("jobs"),
                    {"id", "kind", "state", "started_at_ms", "total", "seen", "done", "skipped",
                     "delivered", "filtered", "parked_again", "to", "consumer"});
    });
}

int purge(const Call& call) {
    if (!call.yes) {
        const Json count = call.ask("POST", "/purge", Json::object());
        if (count.is_null()) {
            return 2;
        }
        warn_of_missing_sets(count);
        const std::string kept =
            count.at("kept") == 0 ? "" : " and " + cell(count, "kept") + " kept for a rewind";
        const int refused = call.confirm("remove " + counted(count.at("messages"), "message") +
                                         kept + " from queue " + call.name);
        if (refused != 0) {
            return refused;
        }
    }
    const Json answer = call.ask("POST", "/purge", {{"confirm", true}});
    return answer.is_null()
               ? 2
               : call.report(answer, "purged " + counted(answer.at("messages"), "message"));
}

}  // namespace causeway::root::queue_cli
