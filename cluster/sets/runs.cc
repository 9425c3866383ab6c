#include "cluster/sets/runs.h"

namespace causeway::node {

std::size_t RunRuleEvaluator::evaluate_rules_for_next_part(SetMs now, std::string& outputs,
                                                           PrefixSampler* prefixes) {
    const std::string_view messages = run_reader_.rest();
    std::size_t count = 0;
    std::size_t noted = 0;  // It counts the messages in routed_messages_.
    routed_messages_.clear();
    part_apply_cost_ = 0;
    while (routed_messages_.size() < kRunBytesMax && part_apply_cost_ < state::kApplyCostPerSlice &&
           run_reader_.next()) {
        const Publish& publish = run_reader_.publish();
        if (prefixes != nullptr) {
            prefixes->count_publish(publish);
        }
        if (count++ == 0) {
            part_header_ = run_reader_.header();
            current_part_.topic = publish.topic;
        }
        last_topic_cost_ =
            run_reader_.repeats_topic() ? last_topic_cost_ : publish_costs_.cost_of(publish.topic);
        part_apply_cost_ += last_topic_cost_;
        rules_match_last_topic_ = run_reader_.repeats_topic() ? rules_match_last_topic_
                                                              : router_.interested(publish.topic);
        if (!rules_match_last_topic_) {
            if (publish.retain && tenant_and_member_.empty()) {
                tenant_and_member_ = holder_to_log(publish, {});
            }
            continue;
        }
        while (++noted < count) {
            append_run_routed({}, routed_messages_);
        }
        outputs.clear();
        const std::uint64_t rule_version = router_.route(publish, now, outputs);
        append_run_routed({outputs, rule_version}, routed_messages_);
        if (tenant_and_member_.empty()) {
            tenant_and_member_ = holder_to_log(publish, outputs);
        }
        part_apply_cost_ += publish_costs_.cost_of({}, outputs);
    }
    current_part_.epoch = run_.epoch;
    current_part_.client_id = run_.client_id;
    current_part_.of_version_5 = run_.of_version_5;
    current_part_.cover = run_.cover;
    current_part_.at_home = run_.at_home;
    current_part_.routed = routed_messages_;
    current_part_.messages = messages.substr(0, messages.size() - run_reader_.rest().size());
    return count;
}

void RunRuleEvaluator::append_command_for_part(std::string& out, bool with_context) const {
    PublishRun part = current_part_;
    part.tenant_and_member = tenant_and_member_;
    if (with_context) {
        part.username = run_.username;
        part.peer_host = run_.peer_host;
        part.device = run_.device;
    }
    encode(part_header_, part, out);
}

}  // namespace causeway::node
