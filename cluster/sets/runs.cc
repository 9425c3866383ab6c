#include "cluster/sets/runs.h"

namespace causeway::node {

std::size_t RunRouter::route_part(SetMs now, std::string& outputs, PrefixSampler* prefixes) {
    const std::string_view messages = reader_.rest();
    std::size_t count = 0;
    std::size_t noted = 0;  // in routed_
    routed_.clear();
    part_cost_ = 0;
    while (routed_.size() < kRunBytesMax && part_cost_ < state::kSliceCost && reader_.next()) {
        const Publish& publish = reader_.publish();
        if (prefixes != nullptr) {
            prefixes->count(publish);
        }
        if (count++ == 0) {
            header_ = reader_.header();
            part_.topic = publish.topic;
        }
        topic_cost_ = reader_.repeats_topic() ? topic_cost_ : costs_.cost_of(publish.topic);
        part_cost_ += topic_cost_;
        interested_ = reader_.repeats_topic() ? interested_ : router_.interested(publish.topic);
        if (!interested_) {
            if (publish.retain && tenant_and_member_.empty()) {
                tenant_and_member_ = holder_to_log(publish, {});
            }
            continue;
        }
        while (++noted < count) {
            append_run_routed({}, routed_);
        }
        outputs.clear();
        const std::uint64_t rule_version = router_.route(publish, now, outputs);
        append_run_routed({outputs, rule_version}, routed_);
        if (tenant_and_member_.empty()) {
            tenant_and_member_ = holder_to_log(publish, outputs);
        }
        part_cost_ += costs_.cost_of({}, outputs);
    }
    part_.epoch = run_.epoch;
    part_.client_id = run_.client_id;
    part_.of_version_5 = run_.of_version_5;
    part_.cover = run_.cover;
    part_.at_home = run_.at_home;
    part_.routed = routed_;
    part_.messages = messages.substr(0, messages.size() - reader_.rest().size());
    return count;
}

void RunRouter::append_part(std::string& out, bool with_context) const {
    PublishRun part = part_;
    part.holder = tenant_and_member_;
    if (with_context) {
        part.username = run_.username;
        part.peer_host = run_.peer_host;
        part.device = run_.device;
    }
    encode(header_, part, out);
}

}  // namespace causeway::node
