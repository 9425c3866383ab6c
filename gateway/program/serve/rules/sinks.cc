#include "gateway/program/serve/rules/sinks.h"

#include <unistd.h>

#include <algorithm>
#include <cstddef>
#include <cstdio>
#include <filesystem>
#include <iterator>
#include <set>
#include <utility>

#include <spdlog/spdlog.h>

#include "certs/watch.h"
#include "cluster/control/paused_sinks.h"
#include "core/base/gather.h"
#include "core/io/descriptors.h"
#include "core/io/processors.h"
#include "core/io/thread_name.h"
#include "gateway/program/serve/rules/destinations.h"
#include "rules/runner/sink_budget.h"
#include "rules/sink/real_path.h"

namespace causeway::root {
namespace {

// Of console sinks, on any sink loop. One fwrite() is not mixed with another.
void print_line(std::string_view line) {
    std::fwrite(line.data(), 1, line.size(), stdout);
    std::fflush(stdout);
}

bool can_be_written(const std::filesystem::path& file) {
    std::error_code unknown;
    const bool there = std::filesystem::exists(file, unknown);
    return !std::filesystem::is_directory(file, unknown) &&
           ::access((there ? file : file.parent_path() / ".").c_str(), W_OK) == 0;
}

}  // namespace

rules::SinkReach sink_reach(const Config& config, bool own_files, std::size_t open_files_max,
                            std::size_t sets) {
    static const std::uint64_t threads_max = io::usable_threads();
    return {own_files,
            config.node.data_dir,
            config.rules.secrets_dir,
            config.rules.output_dir,
            config.files.folder,
            open_files_max,
            sets,
            threads_max};
}

Sinks::Sinks(io::Loop& admin, std::string node_name, bool parks)
    : admin_(admin),
      log_(admin, [](std::string_view line) { spdlog::warn("{}", line); }),
      pool_([this](const rules::DestinationOptions& options) {
          const bool shares = options.kind == "mqtt" && options.settings.flag("one_connection");
          return shares ? bridges_.sender_for(options) : make_destination(options);
      }),
      node_name_(std::move(node_name)) {
    options_.parks = parks;
}

void Sinks::attach(node::Node& node, std::uint64_t seed, trace::Recorder* recorder) {
    node_ = &node;
    options_.seed = seed;
    options_.log = &log_;
    options_.recorder = recorder;
    add_sets(node.sets());
    node.watch_sets(admin_, [this](const std::vector<GroupId>& sets) { add_sets(sets); });
    node.watch_documents(admin_, [this](const node::Node::SharedDocuments& documents) {
        pause(control::paused_sinks(*documents));
    });
}

// What a set has owed before it had a runner is told by its outbox.
void Sinks::add_sets(const std::vector<GroupId>& sets) {
    for (const GroupId set : sets) {
        if (node_ == nullptr || !sets_.insert(set).second) {
            continue;
        }
        Lane& lane = lanes_[node_->lane_of(set)];
        options_.set = set;
        const auto number = static_cast<std::uint32_t>(node_->self().value());
        lane.loop.post([&lane, outbox = node_->outbox(lane.loop, set), options = options_,
                        to = rules::Destinations{&pool_, node_name_, set, number, options_.parks},
                        configs = configs_, reach = reach_, paused = paused_]() mutable {
            lane.outboxes.push_back(std::move(outbox));
            lane.runners.push_back(std::make_unique<rules::Runner>(
                lane.loop, *lane.outboxes.back(), rules::all_sinks(lane.loop, {}, print_line, to),
                options));
            lane.runners.back()->pause(paused.value_or(std::set<std::string>()));
            if (configs && paused) {
                lane.runners.back()->apply(*configs,
                                           reach);  // The other sets have told the problems.
            }
        });
    }
    if (started_) {
        start();
    }
}

template <typename T, typename Ask>
void Sinks::gather(const Ask& ask, Take<T> take) {
    const auto answers = causeway::gather<std::vector<T>>(lanes_.size(), std::move(take));
    const auto answer = [this, answers](std::vector<T> of_lane) {
        admin_.post([answers, some = std::move(of_lane)]() mutable {
            std::move(some.begin(), some.end(), std::back_inserter(answers->whole));
            answers->arrive();
        });
    };
    for (auto& [index, lane] : lanes_) {
        lane.loop.post([ask, answer, on = &lane] { ask(*on, answer); });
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
    bridges_.use(set, reach);
    reach_ = std::move(reach);
    files_.clear();
    rules::SinkBudget budget(reach_);
    for (const rules::SinkConfig& sink : *configs_) {
        static_cast<void>(budget.admit(sink));  // The runners report those that do not fit.
        std::ranges::move(rules::files_read(reach_, sink), std::back_inserter(files_));
    }
    io::keep_from_clients(static_cast<int>(budget.kept_from_clients()));
    make();
}

// They also change when a file that a sink could not open can be written.
std::string Sinks::stamps() const {
    std::string text = certs::stamps_of(files_);
    for (const rules::SinkProblem& problem : problems_) {
        const auto sink = std::ranges::find(*configs_, problem.sink, &rules::SinkConfig::id);
        if (sink != configs_->end() && sink->type == rules::ActionKind::kFile &&
            can_be_written(rules::path_from(reach_.beside, sink->file.path, true))) {
            text += sink->id;
        }
    }
    return text;
}

void Sinks::refresh(bool always) {
    if (configs_ && (always || stamps() != stamps_)) {
        make();
        bridges_.refresh();
    }
}

void Sinks::pause(std::set<std::string> sinks) {
    if (paused_ == sinks) {
        return;
    }
    const auto before = std::exchange(paused_, sinks);
    for (const std::string& sink : sinks) {
        if (!before || !before->contains(sink)) {
            spdlog::warn("sink {} is paused until `causeway sink resume {}`", sink, sink);
        }
    }
    for (const std::string& sink : before.value_or(sinks)) {
        if (!sinks.contains(sink)) {
            spdlog::info("sink {} is resumed", sink);
        }
    }
    for (auto& [index, lane] : lanes_) {
        lane.loop.post([on = &lane, sinks] {
            for (const auto& runner : on->runners) {
                runner->pause(sinks);
            }
        });
    }
    bridges_.pause(std::move(sinks));
    refresh(!before);
}

// The stamps are taken first: a change in between shows up the next time.
void Sinks::make() {
    if (!paused_) {
        return;
    }
    stamps_ = stamps();
    gather<rules::SinkProblem>(
        [configs = *configs_, reach = reach_](Lane& lane, Take<rules::SinkProblem> answer) {
            std::vector<rules::SinkProblem> problems;
            for (const auto& runner : lane.runners) {
                std::ranges::move(runner->apply(configs, reach), std::back_inserter(problems));
            }
            answer(std::move(problems));
        },
        [this](std::vector<rules::SinkProblem> problems) { note(std::move(problems)); });
}

// Each set has found the same, as a rule.
void Sinks::note(std::vector<rules::SinkProblem> problems) {
    problems_.clear();
    fault_.clear();
    std::set<std::string> named;
    for (rules::SinkProblem& problem : problems) {
        if (named.insert(problem.sink).second) {
            const std::string line = "sink " + problem.sink + ": " + problem.message;
            spdlog::error("{}", line);
            fault_ = fault_.empty() ? line : fault_;
            problems_.push_back(std::move(problem));
        }
    }
}

void Sinks::ping(io::Task done) {
    gather<int>([](Lane&, Take<int> answer) { answer({}); },
                [done = std::move(done)](const std::vector<int>&) mutable { done(); });
}

void Sinks::health(rules::TakeHealth take) {
    gather<rules::SinkStatus>(
        [](Lane& lane, Take<rules::SinkStatus> answer) {
            rules::survey_sinks(lane.runners, std::move(answer));
        },
        [this, take = std::move(take)](const std::vector<rules::SinkStatus>& sets) mutable {
            auto all = rules::health_by_sink(sets, problems_, admin_.now_ms());
            bridges_.add_health(all, admin_.now_ms());
            take(std::move(all));
        });
}

void Sinks::retry_now(const std::string& sink) {
    bridges_.retry_now(sink);
    for (auto& [index, lane] : lanes_) {
        lane.loop.post([on = &lane, sink] {
            for (const auto& runner : on->runners) {
                runner->retry_now(sink);
            }
        });
    }
}

void Sinks::start() {
    started_ = true;
    bridges_.start();
    for (auto& [index, lane] : lanes_) {
        if (!lane.thread.joinable()) {
            const std::string name =
                node_->lanes() == 1 ? "sinks" : "sinks-" + std::to_string(index);
            lane.thread = std::thread([on = &lane, name] {
                io::name_thread(name);
                on->loop.run();
            });
        }
    }
}

void Sinks::stop() {
    bridges_.stop();
    started_ = false;
    node_ = nullptr;
    for (auto& [index, lane] : lanes_) {
        lane.loop.post([on = &lane] { on->runners.clear(); });
        lane.loop.stop();
    }
    for (auto& [index, lane] : lanes_) {
        lane.thread.join();
    }
}

// The loops stay: the node may still post to them.
void Sinks::close() {
    bridges_.close();
    for (auto& [index, lane] : lanes_) {
        lane.runners.clear();
        lane.outboxes.clear();
    }
}

std::string Sinks::metrics() const {
    std::string text =
        "# HELP causeway_sink_paused 1 for each sink that an operator has paused. Labels: sink\n"
        "# TYPE causeway_sink_paused gauge\n";
    for (const std::string& sink : paused_.value_or(std::set<std::string>())) {
        text += "causeway_sink_paused{sink=\"" + sink + "\"} 1\n";
    }
    return text + bridges_.metrics();
}

Standing Sinks::standing() const {
    return {"sinks", fault_,
            "some cannot be made as configured; what they are owed may wait; the log says why"};
}

}  // namespace causeway::root
