#include "gateway/program/serve/sinks.h"

#include <algorithm>
#include <cstdio>
#include <iterator>
#include <utility>

#include <spdlog/spdlog.h>

#include "certs/watch.h"
#include "core/io/thread_name.h"

namespace causeway::root {
namespace {

// Of console sinks, on the sink loop.
void print_line(std::string_view line) {
    std::fwrite(line.data(), 1, line.size(), stdout);
    std::fflush(stdout);
}

}  // namespace

Sinks::Sinks(io::Loop& admin)
    : admin_(admin), log_(loop_, [](std::string_view line) { spdlog::warn("{}", line); }) {}

void Sinks::attach(node::Node& node, std::uint64_t seed, trace::Recorder* recorder) {
    for (const GroupId set : node.sets()) {
        rules::RunnerOptions options;
        options.set = set;
        options.seed = seed;
        options.log = &log_;
        options.recorder = recorder;
        outboxes_.push_back(node.outbox(loop_, set));
        runners_.push_back(std::make_unique<rules::Runner>(
            loop_, *outboxes_.back(), rules::all_sinks(loop_, {}, print_line), options));
    }
}

void Sinks::use(const std::shared_ptr<const rules::RuleSet>& set, rules::SinkReach reach,
                const rules::RuleSet* canary) {
    configs_.emplace(set->sinks().begin(), set->sinks().end());
    if (canary != nullptr) {
        std::ranges::copy_if(
            canary->sinks(), std::back_inserter(*configs_),
            [&](const rules::SinkConfig& sink) { return set->find_sink(sink.id) == nullptr; });
    }
    reach_ = std::move(reach);
    files_.clear();
    for (const rules::SinkConfig& sink : *configs_) {
        std::vector<std::string> read = rules::files_read(reach_, sink);
        std::move(read.begin(), read.end(), std::back_inserter(files_));
    }
    make();
}

void Sinks::refresh(bool always) {
    if (configs_ && (always || certs::stamps_of(files_) != stamps_)) {
        make();
    }
}

// The stamps are taken first: a change in between shows up the next time.
void Sinks::make() {
    stamps_ = certs::stamps_of(files_);
    loop_.post([this, configs = *configs_, reach = reach_] {
        std::vector<rules::SinkProblem> problems;
        for (const auto& runner : runners_) {
            problems = runner->apply(configs, reach);  // the same for each
        }
        std::string first;
        for (const rules::SinkProblem& problem : problems) {
            const std::string line = "sink " + problem.sink + ": " + problem.message;
            spdlog::error("{}", line);
            first = first.empty() ? line : first;
        }
        problems_ = std::move(problems);
        admin_.post([this, fault = std::move(first)] { fault_ = fault; });
    });
}

void Sinks::health(rules::TakeHealth take) {
    auto back = [this, take = std::move(take)](std::vector<rules::SinkHealth> all) mutable {
        admin_.post(
            [take = std::move(take), all = std::move(all)]() mutable { take(std::move(all)); });
    };
    loop_.post([this, back = std::move(back)]() mutable {
        rules::survey_sinks(runners_, problems_, loop_.now_ms(), std::move(back));
    });
}

void Sinks::retry_now(std::string sink) {
    loop_.post([this, sink = std::move(sink)] {
        for (const auto& runner : runners_) {
            runner->retry_now(sink);
        }
    });
}

void Sinks::start() {
    thread_ = std::thread([this] {
        io::name_thread("sinks");
        loop_.run();
    });
}

void Sinks::stop() {
    loop_.post([this] { runners_.clear(); });
    loop_.stop();
    thread_.join();
}

void Sinks::close() {
    runners_.clear();
    outboxes_.clear();
}

Standing Sinks::standing() const {
    return {"sinks", fault_,
            "some cannot be made as configured; what they are owed may wait; the log says why"};
}

}  // namespace causeway::root
