#include "cluster/sets/runs.h"

namespace causeway::node {

std::size_t RunRuleEvaluator::evaluate_next_subrun(SetMs now, std::string& outputs,
                                                   PrefixSampler* prefixes) {
    const std::string_view messages = run_reader_.rest();
    std::size_t count = 0;
    std::size_t noted = 0;  // It counts the messages in encoded_rule_outputs_.
    encoded_rule_outputs_.clear();
    subrun_apply_cost_ = 0;
    while (encoded_rule_outputs_.size() < kRunBytesMax &&
           subrun_apply_cost_ < state::kApplyCostPerSlice && run_reader_.next()) {
        const Publish& publish = run_reader_.publish();
        if (prefixes != nullptr) {
            prefixes->count_publish(publish);
        }
        if (count++ == 0) {
            subrun_header_ = run_reader_.header();
            subrun_.topic = publish.topic;
        }
        last_topic_cost_ =
            run_reader_.repeats_topic() ? last_topic_cost_ : publish_costs_.cost_of(publish.topic);
        subrun_apply_cost_ += last_topic_cost_;
        rules_match_last_topic_ = run_reader_.repeats_topic() ? rules_match_last_topic_
                                                              : router_.interested(publish.topic);
        if (!rules_match_last_topic_) {
            if (publish.retain && retaining_device_key_.empty()) {
                retaining_device_key_ = holder_to_log(publish, {});
            }
            continue;
        }
        while (++noted < count) {
            append_run_routed({}, encoded_rule_outputs_);
        }
        outputs.clear();
        const std::uint64_t rule_version = router_.route(publish, now, outputs);
        append_run_routed({outputs, rule_version}, encoded_rule_outputs_);
        if (retaining_device_key_.empty()) {
            retaining_device_key_ = holder_to_log(publish, outputs);
        }
        subrun_apply_cost_ += publish_costs_.cost_of({}, outputs);
    }
    subrun_.epoch = run_.epoch;
    subrun_.client_id = run_.client_id;
    subrun_.of_version_5 = run_.of_version_5;
    subrun_.cover = run_.cover;
    subrun_.at_home = run_.at_home;
    subrun_.routed = encoded_rule_outputs_;
    subrun_.messages = messages.substr(0, messages.size() - run_reader_.rest().size());
    return count;
}

void RunRuleEvaluator::append_subrun_command(std::string& out, bool with_context) const {
    PublishRun subrun = subrun_;
    subrun.tenant_and_member = retaining_device_key_;
    if (with_context) {
        subrun.username = run_.username;
        subrun.peer_host = run_.peer_host;
        subrun.device = run_.device;
    }
    encode(subrun_header_, subrun, out);
}

}  // namespace causeway::node
