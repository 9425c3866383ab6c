#include "gateway/program/serve/api/resources.h"

#include <algorithm>
#include <cmath>
#include <filesystem>
#include <system_error>
#include <utility>
#include <vector>

#include "core/io/clock.h"
#include "core/io/process.h"
#include "core/io/processors.h"
#include "gateway/admin/api/metrics/metrics.h"
#include "gateway/http/json_body.h"
#include "gateway/program/serve/api/descriptions.h"
#include "gateway/program/serve/process/program.h"

namespace causeway::root {
namespace {

constexpr const char* kResourcesQuestion = "resources";
constexpr std::uint64_t kProcessorSampleMs = 2'500;

api::Allowance allowance_of(const std::string& data_dir) {
    const io::CgroupLimits limits = io::cgroup_limits();
    std::error_code unknown;
    const std::filesystem::space_info disk = std::filesystem::space(data_dir, unknown);
    return {.processors = io::processor_share(limits),
            .memory_bytes = io::usable_memory_bytes(limits),
            .disk_free_bytes = unknown ? 0 : disk.available,
            .disk_total_bytes = unknown ? 0 : disk.capacity};
}

io::HttpResponse list_by_node(const std::vector<api::NodeSays>& said) {
    api::Json nodes = api::Json::array();
    api::Json missing = api::Json::array();
    for (const api::NodeSays& one : said) {
        api::Json figures = api::parse_json(one.text.value_or("{}"));
        if (figures.is_object() && !figures.empty()) {
            figures["name"] = one.node;
            nodes.push_back(std::move(figures));
        } else {
            missing.push_back(one.node);
        }
    }
    return api::ok(api::Json{{"nodes", nodes}, {"missing_nodes", missing}});
}

}  // namespace

api::Handler answers_of_all_nodes(api::Questions& questions, const char* question) {
    return [&questions, question](api::Call& call) {
        questions.ask_all(
            question, "",
            [to = std::move(call.responder)](const std::vector<api::NodeSays>& said) mutable {
                to.respond(list_by_node(said));
            });
    };
}

Resources::Resources(io::Loop& loop, api::Routes& routes, api::Questions& questions,
                     std::string data_dir)
    : data_dir_(std::move(data_dir)),
      samples_{sample(), sample()},
      timer_(loop, [this] { samples_ = {samples_[1], sample()}; }) {
    timer_.start(kProcessorSampleMs, kProcessorSampleMs);
    questions.add(kResourcesQuestion,
                  [this](std::string_view, api::Questions::Reply reply) { reply(own_figures()); });
    routes.describe(kResourceDescriptions);
    routes.add("reference/cluster-api.md",
               {{"GET /v1/cluster/resources?limit", api::kReader,
                 answers_of_all_nodes(questions, kResourcesQuestion), "Show what nodes use",
                 "{nodes!:[{name!}] missing_nodes!:[text]}"}});
}

Resources::Sample Resources::sample() { return {io::boot_us(), io::processor_time_us()}; }

std::string Resources::own_figures() const {
    const Sample now = sample();
    const double used = static_cast<double>(now.processor_us - samples_[0].processor_us) /
                        std::max(1.0, static_cast<double>(now.at_us - samples_[0].at_us));
    const api::Allowance allowance = allowance_of(data_dir_);
    return api::compact_json({{"cpu_cores_used", std::round(used * 1000) / 1000},
                              {"cpu_cores", allowance.processors},
                              {"memory_bytes", io::process_status().resident_bytes},
                              {"memory_limit_bytes", allowance.memory_bytes},
                              {"disk_free_bytes", allowance.disk_free_bytes},
                              {"disk_total_bytes", allowance.disk_total_bytes}});
}

std::string process_metrics(const std::string& data_dir) {
    return api::render_build(program_version(), program_level()) +
           api::render_process(io::process_status(), io::open_descriptors_quickly(),
                               allowance_of(data_dir));
}

}  // namespace causeway::root
