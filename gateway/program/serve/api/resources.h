// What the nodes use of their processors, memory and disks: GET /v1/cluster/resources. Main thread.
#pragma once

#include <array>
#include <cstdint>
#include <string>

#include "core/io/timer.h"
#include "gateway/admin/api/nodes/questions.h"
#include "gateway/http/routes.h"

namespace causeway::root {

// Returns a handler that asks every node `question`. It lists the objects that they answer in
// `nodes`, each with its `name`, and the nodes that are silent or too old in `missing_nodes`.
[[nodiscard]] api::Handler answers_of_all_nodes(api::Questions& questions, const char* question);

class Resources {
public:
    // Effect: adds the route, and answers the other nodes. The loop must not run after this object
    // has ended.
    Resources(io::Loop& loop, api::Routes& routes, api::Questions& questions, std::string data_dir);
    Resources(const Resources&) = delete;
    Resources& operator=(const Resources&) = delete;

private:
    struct Sample {
        std::uint64_t at_us = 0;
        std::uint64_t processor_us = 0;
    };
    static Sample sample();
    [[nodiscard]] std::string own_figures() const;

    std::string data_dir_;
    std::array<Sample, 2> samples_;  // the older one first
    io::Timer timer_;
};

// The metrics of this process and its build, in the text format of Prometheus.
[[nodiscard]] std::string process_metrics(const std::string& data_dir);

}  // namespace causeway::root
