#include "gateway/program/cli/devices/device_import.h"

#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <iostream>
#include <mutex>
#include <set>
#include <thread>
#include <vector>

#include "core/base/concat.h"
#include "gateway/program/cli/devices/enrolment_secrets.h"
#include "gateway/program/cli/devices/login_estimate.h"
#include "gateway/program/cli/shared/api_json.h"
#include "gateway/program/cli/shared/device_table.h"
#include "gateway/program/cli/shared/harmless_output.h"
#include "gateway/program/cli/shared/repeated_devices.h"
#include "gateway/program/cli/shared/saved_lists.h"
#include "gateway/program/cli/shared/standard_output.h"

namespace causeway::root {

using Json = nlohmann::json;

namespace {
using Clock = std::chrono::steady_clock;

constexpr int kTries = 8;  // of a batch the hub has no room for, or no leader
constexpr std::size_t kBatchBytes = 900U << 10;
constexpr std::size_t kFailuresShown = 20;
// Clear passwords in all requests at once, at full cost. One thread of the hub hashes them in a
// tenth of the time that a request may take.
constexpr std::size_t kPasswordsAtOnce = 128;
constexpr std::uint64_t kPasswordsBeforeHint = 1'000;

struct Batch {
    std::uint64_t first = 0;  // line
    std::uint64_t lines = 0;
    std::string text;
};

struct LineRange {
    std::uint64_t from = 0;  // 0: there are none
    std::uint64_t to = 0;
};

// Of the devices that are there. The others were left alone.
struct ImportEffects {
    std::uint64_t created = 0;
    std::uint64_t changed = 0;
    bool counted = true;  // false: a node before version 1.23 has answered, which does not count
};

// What all threads share.
class Import {
public:
    Import(const ImportArguments& arguments, Lines& in)
        : arguments_(arguments), in_(in), bytes_(in.bytes()) {}

    int run();

private:
    bool next(Batch& batch);
    void count_password();
    void refuse(std::uint64_t line, const std::string& why);
    void work();
    bool send(HttpClient& client, const Batch& batch);
    void take(const Batch& batch, const Json& answer);
    void stop(const Batch& batch, const std::string& why);
    void show(bool last);
    [[nodiscard]] double seconds() const {
        return std::chrono::duration<double>(Clock::now() - began_).count();
    }

    const ImportArguments& arguments_;
    Lines& in_;
    std::uint64_t bytes_;  // of the file; 0: not known
    const Clock::time_point began_ = Clock::now();

    std::mutex mutex_;  // Guards what follows.
    std::uint64_t line_ = 1;
    std::uint64_t read_bytes_ = 0;
    std::set<std::uint64_t> under_way_;  // first lines
    RepeatedDevices seen_;
    LoginEstimate logins_{arguments_.cost};
    std::uint64_t done_ = 0;
    ImportEffects effects_;
    std::uint64_t failed_ = 0;
    std::uint64_t passwords_ = 0;  // clear ones that were read
    std::uint64_t kept_ = 0;       // secrets that were there and are not told
    LineRange lost_;               // whose secrets did not arrive
    std::string stopped_;  // why; empty: it goes on
    std::uint64_t resume_ = 0;
    bool progress_ = ::isatty(STDERR_FILENO) == 1;
    Clock::time_point shown_;
};

bool Import::next(Batch& batch) {
    const std::lock_guard lock(mutex_);
    batch = {};
    std::string line;
    const std::uint64_t passwords_end =
        passwords_ + kPasswordsAtOnce * (arguments_.cost == "full" ? 1 : 16) / arguments_.parallel;
    const std::size_t lines_max = arguments_.generate_enrolment_secret
                                      ? std::min(arguments_.batch, kEnrolmentSecretsAtOnce)
                                      : arguments_.batch;
    while (stopped_.empty() && batch.lines < lines_max && batch.text.size() < kBatchBytes &&
           passwords_ < passwords_end && in_.next(line)) {
        read_bytes_ += line.size() + 1;
        const std::uint64_t number = line_++;
        const std::string repeated = seen_.note(line, number);
        if (number < arguments_.from_line) {
            continue;
        }
        if (!repeated.empty()) {
            refuse(number, repeated);
            line.clear();  // An empty line keeps the numbers of the others.
        }
        batch.first = batch.lines == 0 ? number : batch.first;
        ++batch.lines;
        if (line.find("\"password\"") != std::string::npos) {
            count_password();
        }
        const std::string device = with_tags_as_object(line);
        logins_.add(device);
        batch.text.append(device).append("\n");
    }
    if (!in_.fault().empty() && stopped_.empty()) {
        stopped_ = in_.fault();
        resume_ = line_;
    }
    if (batch.lines != 0) {
        under_way_.insert(batch.first);
    }
    return batch.lines != 0;
}

void Import::refuse(std::uint64_t line, const std::string& why) {
    if (failed_++ < kFailuresShown && !arguments_.json) {
        std::cerr << (progress_ ? unfiltered("\r\x1b[K") : "") << "line " << line << ": " << why
                  << "\n";
    }
}

void Import::count_password() {
    if (++passwords_ == kPasswordsBeforeHint + 1 && arguments_.cost == "full" &&
        !arguments_.quiet) {
        std::cerr
            << (progress_ ? unfiltered("\r\x1b[K") : "")
            << "Each core of the hub hashes about 20 passwords a second. With --cost light it "
               "is 16 times as many; you may stop this and repeat it with that.\n";
    }
}

void Import::work() {
    HttpClient client;
    Batch batch;
    while (next(batch) && send(client, batch)) {
    }
}

bool Import::send(HttpClient& client, const Batch& batch) {
    std::string why;
    for (int attempt = 0; attempt < kTries; ++attempt) {
        const HttpAnswer answer = send_import(client, arguments_, batch.text);
        const Json json = Json::parse(answer.body, nullptr, false);
        const bool answered = answer.error.empty() && answer.status == 200 && json.is_object();
        if (answered) {  // To a further attempt, these devices are unchanged.
            const std::lock_guard lock(mutex_);
            effects_.counted = effects_.counted && json.contains("created");
            effects_.created += json.value("created", std::uint64_t{0});
            effects_.changed += json.value("changed", std::uint64_t{0});
        }
        // Lines whose set was without a leader for a moment; a line that is there is no failure.
        const bool again = answered && json.value("again", 0) != 0 && !arguments_.generates();
        if (answered && (!again || attempt + 1 == kTries)) {
            take(batch, json);
            return true;
        }
        why = !answer.error.empty() ? answer.error
                                    : "HTTP " + std::to_string(answer.status) + ": " +
                                          (json.is_object() ? json.value("error", "") : "");
        // Secrets that were made and whose answer was lost are not made twice.
        if (arguments_.generates() || (answer.error.empty() && answer.status != 503 && !again)) {
            break;
        }
        std::this_thread::sleep_for(std::chrono::milliseconds(100 << std::min(attempt, 5)));
    }
    stop(batch, why);
    return false;
}

void Import::take(const Batch& batch, const Json& answer) {
    const std::lock_guard lock(mutex_);
    under_way_.erase(batch.first);
    done_ += answer.value("done", std::uint64_t{0});
    kept_ += answer.value("kept", std::uint64_t{0});
    const std::uint64_t failed = answer.value("failed", std::uint64_t{0});
    for (const Json& failure : answer.value("failures", Json::array())) {
        const std::string error = failure.value("error", "");
        refuse(batch.first + failure.value("line", std::uint64_t{1}) - 1,
               concat(failure.value("key", ""), " ", error,
                      error.starts_with("is there already") ? "; --replace changes it" : ""));
    }
    const std::uint64_t listed = answer.value("failures", Json::array()).size();
    failed_ += failed > listed ? failed - listed : 0;
    const Json secrets = answer.value("secrets", Json::array());
    for (const Json& secret : secrets) {
        std::cout << secret.dump() << "\n";
    }
    if (const std::string fault = secrets.empty() ? "" : output_fault(); !fault.empty()) {
        const std::uint64_t last = batch.first + batch.lines - 1;
        lost_.from = lost_.from == 0 ? batch.first : std::min(lost_.from, batch.first);
        lost_.to = std::max(lost_.to, last);
        stopped_ = stopped_.empty() ? fault : stopped_;  // no more secrets that nobody learns
    }
    if (progress_ && !arguments_.quiet && Clock::now() - shown_ > std::chrono::milliseconds(100)) {
        show(false);
    }
}

void Import::stop(const Batch& batch, const std::string& why) {
    const std::lock_guard lock(mutex_);
    if (stopped_.empty()) {
        stopped_ = why;
    }
    const std::uint64_t first = under_way_.empty() ? batch.first : *under_way_.begin();
    resume_ = resume_ == 0 ? first : std::min(resume_, first);
}

void Import::show(bool last) {
    shown_ = Clock::now();
    constexpr int kWidth = 30;
    const double part =
        bytes_ == 0 ? 0.0
                    : std::min(1.0, static_cast<double>(read_bytes_) / static_cast<double>(bytes_));
    const int full = static_cast<int>(part * kWidth);
    const std::string bar = std::string(static_cast<std::size_t>(full), '#') +
                            std::string(static_cast<std::size_t>(kWidth - full), '.');
    const double rate = static_cast<double>(done_ + failed_) / std::max(seconds(), 0.001);
    std::fprintf(stderr, "\r\x1b[K%s%s%s %llu devices, %.0f/s, %llu refused%s",
                 bytes_ == 0 ? "" : "[", bytes_ == 0 ? "" : bar.c_str(), bytes_ == 0 ? "" : "]",
                 static_cast<unsigned long long>(done_), rate,
                 static_cast<unsigned long long>(failed_), last ? "\n" : "");
    std::fflush(stderr);
}

int Import::run() {
    std::vector<std::thread> threads;
    for (unsigned i = 0; i < arguments_.parallel; ++i) {
        threads.emplace_back([this] { work(); });
    }
    for (std::thread& thread : threads) {
        thread.join();
    }
    if (progress_ && !arguments_.quiet) {
        show(true);
    }
    std::cout.flush();
    resume_ = resume_ == 0 ? line_ : resume_;
    const std::uint64_t unchanged = done_ - std::min(done_, effects_.created + effects_.changed);
    if (arguments_.json) {
        Json summary{{"done", done_}, {"failed", failed_}, {"seconds", seconds()}};
        if (effects_.counted) {
            summary.update({{"created", effects_.created}, {"changed", effects_.changed}, {"unchanged", unchanged}});
        }
        if (arguments_.generates()) {
            summary["kept"] = kept_;
        }
        if (!stopped_.empty()) {
            summary["error"] = stopped_;
            summary["from_line"] = resume_;
        }
        std::cout << summary.dump() << "\n";
    } else if (stopped_.empty()) {
        std::cerr << (effects_.counted ? concat(effects_.created, " created, ", effects_.changed, " changed, ", unchanged,
                                        " left alone: ")
                               : "")
                  << done_ << " devices are there, " << failed_ << " were refused\n";
    }
    if (!arguments_.quiet && !arguments_.json && done_ != 0) {
        std::cerr << logins_.text();
    }
    if (kept_ != 0) {
        std::cerr << kept_
                  << (arguments_.generate_enrolment_secret
                          ? " devices were there already, and got no new secret. To make one: "
                          : " devices had a secret and keep it. It is not told again: if an answer "
                            "with secrets was lost, ")
                  << arguments_.remedy() << "PRODUCT/DEVICE\n";
    }
    if (lost_.from != 0) {
        std::cerr << "Nobody knows the secrets made for lines " << lost_.from << " to " << lost_.to
                  << ": " << arguments_.remedy() << "PRODUCT/DEVICE makes others\n";
    }
    if (!stopped_.empty()) {
        std::cerr << stopped_ << "\nGo on with --from-line " << resume_ << "\n";
        return 2;
    }
    return failed_ == 0 ? 0 : 1;
}

}  // namespace

HttpAnswer send_import(HttpClient& client, const ImportArguments& arguments,
                       const std::string& lines) {
    const std::string generate = arguments.generate_password ? "&generate=password"
                                 : arguments.generate        ? "&generate"
                                                             : "";
    const std::string url =
        concat(arguments.api, "/v1/devices/import?mode=", arguments.replace ? "replace" : "create",
               generate, arguments.cost == "full" ? "" : "&cost=" + arguments.cost);
    return arguments.generate_enrolment_secret
               ? import_with_enrolment_secrets(client, arguments.api, url, lines)
               : client.request("POST", url, lines);
}

int import_devices(const ImportArguments& arguments) {
    auto in = open_devices(arguments.file, arguments.product);
    if (!in) {
        return print_error(in.error());
    }
    return Import(arguments, *in).run();
}

}  // namespace causeway::root
