#include "gateway/program/cli/rules/sink_trial.h"

#include <netdb.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <csignal>
#include <iostream>
#include <memory>
#include <optional>
#include <system_error>
#include <utility>
#include <vector>

#include <nlohmann/json.hpp>

#include "core/base/one_line.h"
#include "core/crypto/crypto.h"
#include "core/curl/url.h"
#include "core/io/clock.h"
#include "gateway/program/cli/rules/rules_offline.h"
#include "gateway/program/cli/shared/display.h"
#include "gateway/program/serve/rules/destinations.h"
#include "rules/engine/run_tests.h"
#include "rules/runner/runner.h"
#include "rules/sink/delivery_ids.h"
#include "rules/sink/http_secrets.h"
#include "rules/sink/secret.h"

namespace causeway::root {
namespace sink_trial {

using rules::TrialStep;
using Steps = std::vector<TrialStep>;

constexpr std::size_t kSaidBytesMax = 600;

struct Server {
    std::string host;
    std::string port;
};

Server server_at(std::string host, std::string port) {
    if (host.size() > 2 && host.front() == '[' && host.back() == ']') {
        host = host.substr(1, host.size() - 2);
    }
    return {std::move(host), std::move(port)};
}

Server server_of(const std::string& url) {
    const curl::Url parsed = curl::parse_url(url).value_or(curl::Url{});
    const char* own = parsed.scheme == "https" ? "443" : "80";
    return server_at(parsed.host, parsed.port.empty() ? own : parsed.port);
}

std::vector<Server> servers_of(const rules::SinkSettings& settings) {
    if (settings.values.contains("url")) {
        return {server_of(settings.text("url"))};
    }
    if (settings.values.contains("host")) {
        return {server_at(settings.text("host"), settings.text("port"))};
    }
    std::vector<Server> brokers;
    for (const std::string& broker : settings.list("brokers")) {
        const std::size_t colon = broker.rfind(':');
        brokers.push_back(server_at(broker.substr(0, colon), broker.substr(colon + 1)));
    }
    return brokers;
}

// Empty: it is made.
std::string connection_fault(const addrinfo& to, rules::Deadline& deadline) {
    const int socket = ::socket(to.ai_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    int error = socket < 0 || ::connect(socket, to.ai_addr, to.ai_addrlen) != 0 ? errno : 0;
    if (error == EINPROGRESS) {
        socklen_t size = sizeof error;
        error = ETIMEDOUT;
        if (deadline.wait(socket, POLLOUT)) {
            ::getsockopt(socket, SOL_SOCKET, SO_ERROR, &error, &size);
        }
    }
    if (socket >= 0) {
        ::close(socket);
    }
    return error == 0 ? "" : std::generic_category().message(error);
}

// Effect: adds the steps "name" and "connection". False: one has failed.
bool reach(const Server& server, rules::Deadline& deadline, Steps& steps) {
    addrinfo hints{};
    hints.ai_socktype = SOCK_STREAM;
    addrinfo* list = nullptr;
    if (const int error = ::getaddrinfo(server.host.c_str(), server.port.c_str(), &hints, &list)) {
        steps.push_back({"name", false, server.host + ": " + gai_strerror(error)});
        return false;
    }
    const std::unique_ptr<addrinfo, void (*)(addrinfo*)> owned(list, ::freeaddrinfo);
    TrialStep name{"name", true, server.host + " is"};
    TrialStep connection{"connection", false, {}};
    for (const addrinfo* one = list; one != nullptr; one = one->ai_next) {
        std::array<char, NI_MAXHOST> text{};
        ::getnameinfo(one->ai_addr, one->ai_addrlen, text.data(), text.size(), nullptr, 0,
                      NI_NUMERICHOST);
        name.said.append(one == list ? " " : ", ").append(text.data());
        if (!connection.passed) {
            deadline.renew();
            const std::string fault = connection_fault(*one, deadline);
            connection.passed = fault.empty();
            connection.said =
                "port " + server.port + " of " + text.data() +
                (fault.empty() ? " is open" : ": " + fault + "; check the server and firewalls");
        }
    }
    steps.push_back(std::move(name));
    steps.push_back(connection);
    return connection.passed;
}

rules::HttpRequestView request_of(const rules::Output& output) {
    rules::HttpRequestView request{output.method, output.path, {}, output.body};
    for (const rules::Property& property : output.properties) {
        request.headers.push_back({property.name, property.value});
    }
    return request;
}

Steps of_destination(const rules::SinkConfig& config, const rules::Output* sample,
                     rules::Deadline& deadline) {
    const auto options = rules::destination_options(config, "sink-test");
    if (!options) {
        return {{"settings", false, options.error().message}};
    }
    Steps steps;
    bool reached = false;
    for (const Server& server : servers_of(options->settings)) {
        reached = reach(server, deadline, steps) || reached;
    }
    if (!reached) {
        return steps;
    }
    rules::DeliveryIds ids(crypto::random_number());
    std::optional<rules::Record> record;
    if (sample != nullptr) {
        record = rules::Record{ids.next(),   io::SystemClock().wall_ms(), sample->key,
                               sample->body, request_of(*sample).headers, {}};
    }
    deadline.renew();
    const auto destination = make_destination(*options);
    for (TrialStep& step : destination->examine(record ? &*record : nullptr, deadline)) {
        step.said = rules::without_secrets(std::move(step.said), options->secrets);
        steps.push_back(std::move(step));
    }
    return steps;
}

Steps of_http(const rules::SinkConfig& config, const rules::Output* sample,
              rules::Deadline& deadline) {
    io::Loop loop;
    const auto sink = rules::all_sinks(loop, {}, nullptr)(config);
    const auto url = rules::resolve(rules::source_of(config.url));
    if (!sink || !url) {
        return {{"settings", false, (sink ? url.error() : sink.error()).message}};
    }
    Steps steps;
    if (!reach(server_of(*url), deadline, steps) || sample == nullptr) {
        return steps;
    }
    std::string request;
    rules::append_http_request(request_of(*sample), request);
    const std::string id(rules::DeliveryIds(crypto::random_number()).next());
    (*sink)->deliver({id, SharedBytes::take(std::move(request))}, [&](const auto& outcome) {
        const bool passed = outcome.kind == rules::OutcomeKind::kDelivered;
        steps.push_back({"request", passed,
                         passed ? "http " + std::to_string(outcome.status)
                                : outcome.reason + "; " + outcome.private_detail});
        loop.stop();
    });
    loop.run();
    return steps;
}

Steps of_sink(const rules::SinkConfig& written, const rules::Output* sample) {
    const auto config = rules::within({true, {}, {}, {}}, written);
    if (!config) {
        return {{"settings", false, config.error().message}};
    }
    const std::atomic<bool> never{false};
    rules::Deadline deadline(config->timeout_ms, never);
    if (rules::kind_of(config->type) != nullptr) {
        return of_destination(*config, sample, deadline);
    }
    if (config->type == rules::ActionKind::kHttp) {
        return of_http(*config, sample, deadline);
    }
    return {{"settings", true, "it has no server to try"}};
}

std::string note_of_unsent(const rules::SinkConfig& config, const rules::Output& sample) {
    std::string what = "what a rule's test makes";
    if (config.type == rules::ActionKind::kHttp) {
        what += ", as a real " + (sample.method.empty() ? config.method : sample.method);
    }
    return "Nothing was written. With --write, the sink gets " + what + ".";
}

void print(const nlohmann::json& sink) {
    std::cout << "Sink " << display::cell(sink, "id") << " (" << display::cell(sink, "kind")
              << ")\n";
    display::Rows rows;
    for (const nlohmann::json& step : sink.at("steps")) {
        rows.push_back({step.at("passed") == true ? "ok" : "FAILED", display::cell(step, "step"),
                        display::cell(step, "said")});
    }
    display::print_rows(rows, "  ");
    if (sink.contains("note")) {
        std::cout << "  " << display::cell(sink, "note") << "\n";
    }
    std::cout.flush();
}

}  // namespace sink_trial

int try_sinks(const SinkTrialArguments& arguments) {
    int exit_code = 0;
    const auto set = load_rules(arguments.file, arguments.json, exit_code);
    if (!set) {
        return exit_code;
    }
    if (arguments.sink.empty() ? set->sinks().empty() : set->find_sink(arguments.sink) == nullptr) {
        std::cerr << arguments.file << " has no sink " << arguments.sink << "\n";
        return 2;
    }
    std::signal(SIGPIPE, SIG_IGN);  // A server may close at any time.
    const std::vector<rules::Output> samples =
        rules::run_tests(*set, {}, io::SystemClock().wall_ms()).sink_samples;
    nlohmann::json all = nlohmann::json::array();
    for (const rules::SinkConfig& config : set->sinks()) {
        if (!arguments.sink.empty() && config.id != arguments.sink) {
            continue;
        }
        const auto sample = std::ranges::find(samples, config.id, &rules::Output::target);
        const bool writes = sample != samples.end() && arguments.write;
        nlohmann::json sink{
            {"id", config.id}, {"kind", rules::name(config.type)}, {"passed", true}};
        for (const auto& step : sink_trial::of_sink(config, writes ? &*sample : nullptr)) {
            sink["steps"].push_back({{"step", step.name},
                                     {"passed", step.passed},
                                     {"said", first_words(step.said, sink_trial::kSaidBytesMax)}});
            if (!step.passed) {
                sink["passed"] = false;
                exit_code = 1;
            }
        }
        if (!writes && sink["passed"] == true) {
            sink["note"] = sample == samples.end()
                               ? "Nothing was written, because no test of a rule sends it anything."
                               : sink_trial::note_of_unsent(config, *sample);
        }
        if (!arguments.json) {
            sink_trial::print(sink);
        }
        all.push_back(std::move(sink));
    }
    if (arguments.json) {
        display::print_json({{"sinks", all}});
    }
    return exit_code;
}

}  // namespace causeway::root
