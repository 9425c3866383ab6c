// One run of `causeway queue …` or `causeway topic …`: what its command line said
// (queue_commands.cc), and the functions that do it by the HTTP API. Each returns the exit code.
#pragma once

#include <cstdint>
#include <functional>
#include <string>

#include "gateway/program/cli/shared/api_json.h"
#include "gateway/program/cli/shared/display.h"

namespace causeway::root::queue_cli {

using display::cell;
using display::counted;
using display::duration_text;
using display::harmless_lines;
using display::Json;
using display::print_json;
using display::print_rows;
using display::print_table;
using display::Rows;
using display::rows_of;
using display::seconds_of;

struct Call {
    std::string api = kDefaultApi;
    std::string kind;  // "queue" or "topic"; for stream_call.h, "stream" or "consumer-group"
    std::string verb;  // the subcommand
    std::string name;
    std::string id;  // of a job, transaction or subscription
    std::string payload;
    std::string settings;  // JSON, or @FILE
    // Most options go into these, under the names that the API has for them.
    Json body = Json::object();
    Json filter = Json::object();
    bool json = false;
    bool yes = false;
    bool all = false;
    bool keep = false;
    bool receipts = false;
    bool detach = false;
    bool follow = false;
    bool allow_similar = false;

    // `path` is below the queue or topic.
    [[nodiscard]] std::string url(const std::string& path) const;
    // Sends a request and returns the answer. Null when it failed, and stderr says why.
    [[nodiscard]] Json ask(const std::string& method, const std::string& path,
                           const Json& content = {}) const;
    // As report(ask()), but by send_confirming().
    [[nodiscard]] int change(const std::string& method, const std::string& path,
                             const Json& content, const std::string& sentence) const;
    // The members named `list` of all pages of a GET. Null when it failed, and stderr says why.
    [[nodiscard]] Json ask_pages(const std::string& path, const std::string& list) const;
    // `settings` with `body` laid over it. Null when it failed, and stderr says why.
    [[nodiscard]] Json with_settings() const;
    // Effect: prints the answer as JSON, or `sentence` for people. Returns 2 if the answer is null.
    [[nodiscard]] int report(const Json& answer, const std::string& sentence) const;
    // Effect: GETs, and prints the answer as JSON or by `print`.
    [[nodiscard]] int show(const std::string& path,
                           const std::function<void(const Json&)>& print) const;
    // Effect: asks at the terminal whether to do `what`, unless --yes was given. 0: go on.
    [[nodiscard]] int confirm(const std::string& what, bool is_final = true) const;
};

// Sends a request. If the hub answers that it would delete something at once, this says how much
// and asks, unless `yes`, and then sends it again as confirmed. The error is the exit code.
[[nodiscard]] tl::expected<HttpAnswer, int> send_confirming(const std::string& method,
                                                            const std::string& url,
                                                            const std::string& body, bool yes);

// The members of an object as the query of a URL, such as "?a=1&b=2"; empty if it has none.
[[nodiscard]] std::string query_text(const Json& parameters);

void warn_of_missing_sets(const Json& answer);

// queue_definitions.cc; the first four are for topics too.
int create(const Call& call);
int update(const Call& call);
int describe(const Call& call);
int erase(const Call& call);
int list_queues(const Call& call);
int list_topics(const Call& call);
int subscribe(const Call& call);
int unsubscribe(const Call& call);

// queue_messages.cc
int send_message(const Call& call);
int publish(const Call& call);
int receive(const Call& call);
int settle(const Call& call);  // ack, extend, release, retry, reject
int look(const Call& call);    // peek, browse
int list_transactions(const Call& call);
int decide(const Call& call);  // commit, rollback

// queue_jobs.cc
int start_job(const Call& call);  // rewind, redrive
int drop(const Call& call);
int jobs(const Call& call);
int purge(const Call& call);

}  // namespace causeway::root::queue_cli
