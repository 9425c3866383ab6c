// The requests that create, describe, alter and delete streams.
#include <algorithm>
#include <functional>
#include <map>
#include <set>

#include <absl/strings/str_cat.h>

#include "core/kafka/admin_fields.h"
#include "gateway/streams/kafka/apis.h"
#include "gateway/streams/kafka/configs.h"
#include "gateway/streams/kafka/lookup.h"

namespace causeway::broker {
namespace {

using kafka::Error;
using kafka::ResourceType;
using partitions::StreamPtr;
using streaming::Settings;

// Its refusal has no error if all went well.
using Verdict = absl::AnyInvocable<void(Refusal refusal)>;
using Alteration = std::function<Refusal(Settings& settings)>;

Refusal refusal_of_name() {
    return {Error::kInvalidTopic,
            "a name has 1 to 249 of A-Z a-z 0-9 . _ - and is neither . nor .."};
}
Refusal refusal_of_count() {
    return {Error::kInvalidPartitions,
            absl::StrCat("a stream has 1 to ", streaming::kPartitionsMax, " partitions")};
}
Refusal refusal_of_repeat() { return {Error::kInvalidRequest, "the request names it twice"}; }

// Effect: decides on each name that is there once. `answer` gets a result for each name.
void decide_each(const CallPtr& call, const std::vector<std::string>& names,
                 absl::AnyInvocable<void(std::size_t place, Verdict verdict)> decide,
                 absl::AnyInvocable<void(const kafka::TopicResults& results)> answer) {
    const auto results = std::make_shared<kafka::TopicResults>();
    std::map<std::string, std::size_t> mentions;
    for (const std::string& name : names) {
        results->topics.push_back({name});
        ++mentions[name];
    }
    auto work = [results, counts = std::move(mentions), one = std::move(decide)](
                    std::size_t place, Next next) mutable {
        Verdict verdict = [results, place, then = std::move(next)](Refusal refusal) mutable {
            results->topics[place].error = refusal.error;
            results->topics[place].message = std::move(refusal.message);
            then();
        };
        if (counts[results->topics[place].name] > 1) {
            verdict(refusal_of_repeat());
        } else {
            one(place, std::move(verdict));
        }
    };
    for_each_place(call, names.size(), std::move(work),
                   [results, then = std::move(answer)]() mutable { then(*results); });
}

// Clients keep the results in a map, and some refuse a second one for a name.
kafka::TopicResults without_repeats(const kafka::TopicResults& results) {
    kafka::TopicResults single;
    std::set<std::string_view> seen;
    for (const kafka::TopicResult& result : results.topics) {
        if (seen.insert(result.name).second) {
            single.topics.push_back(result);
        }
    }
    return single;
}

void conclude(Call& call, Fault fault, Verdict& verdict) {
    if (fault == Fault::kUnknown) {
        call.abandon();
    }
    verdict(admin_refusal_of(fault));
}

// Replicas are the hub's own business, so only the form of what is said about them is checked.
Refusal read_creation(const kafka::CreateTopicsRequest::Wanted& wanted, Settings& settings) {
    if (!streaming::is_stream_name(wanted.name)) {
        return refusal_of_name();
    }
    std::int64_t count =
        wanted.partitions == -1 ? std::int64_t{settings.partitions} : wanted.partitions;
    if (!wanted.assignments.empty()) {
        if (wanted.partitions != -1 || wanted.replication_factor != -1) {
            return {Error::kInvalidRequest,
                    "give either assignments, or partitions and a replication factor"};
        }
        count = std::ssize(wanted.assignments);
    }
    if (wanted.replication_factor == 0 || wanted.replication_factor < -1) {
        return {Error::kInvalidReplicationFactor, "the replication factor must be positive, or -1"};
    }
    if (count < 1 || count > streaming::kPartitionsMax) {
        return refusal_of_count();
    }
    settings.partitions = static_cast<std::uint32_t>(count);
    return change_configs(wanted.configs, settings);
}

void create_stream(const CallPtr& call, const kafka::CreateTopicsRequest::Wanted& wanted,
                   bool validate_only, Verdict verdict) {
    Settings settings;
    const Refusal refusal = call->may(Right::kWrite, wanted.name) ? read_creation(wanted, settings)
                                                                  : refusal_of_right("create");
    if (refusal.error != Error::kNone) {
        verdict(refusal);
        return;
    }
    call->streams().catalog.find_fresh(
        wanted.name, [call, name = wanted.name, settings, validate_only, then = std::move(verdict)](
                         Fault fault, const StreamPtr& stream) mutable {
            if (fault != Fault::kNotFound) {
                then(admin_refusal_of(stream ? Fault::kExists : fault));
            } else if (validate_only || call->gone()) {
                then({});
            } else if (call->note_administered(name)) {
                settings.holder = call->owner();
                call->streams().catalog.create(
                    name, settings,
                    [call, last = std::move(then)](Fault outcome,
                                                   const StreamPtr& /*made*/) mutable {
                        conclude(*call, outcome, last);
                    });
            }
        });
}

// Effect: `go_on` is called if the stream is there and the client may change it.
void find_changeable(const CallPtr& call, const std::string& name, Verdict verdict,
                     absl::AnyInvocable<void(const streaming::Definition&, Verdict)> go_on) {
    find_streams(
        call, {{name}, Right::kAdminister, true},
        [call, then = std::move(verdict),
         change = std::move(go_on)](const std::vector<Found>& all) mutable {
            const Found& found = all.front();
            if (!found.stream) {
                then(found.denied ? refusal_of_right("change") : admin_refusal_of(found.fault));
            } else if (call->cluster().declared(found.stream->name)) {
                then(
                    {Error::kPolicyViolation, "a rule file declares this stream; change it there"});
            } else {
                change(*found.stream, std::move(then));
            }
        });
}

void alter_stream(const CallPtr& call, const std::string& name, bool validate_only,
                  const Alteration& alter, Verdict verdict) {
    auto change = [call, validate_only, alter](const streaming::Definition& stream, Verdict then) {
        Settings tried = stream.settings;
        const auto refusal = std::make_shared<Refusal>(alter(tried));
        if (validate_only || refusal->error != Error::kNone) {
            then(*refusal);
            return;
        }
        if (!call->note_administered(stream.name)) {
            return;
        }
        call->streams().catalog.change(
            stream.name,
            [alter, refusal](Settings& settings) {
                *refusal = alter(settings);
                return refusal->error == Error::kNone;
            },
            [call, refusal, last = std::move(then)](Fault fault,
                                                    const StreamPtr& /*changed*/) mutable {
                if (refusal->error != Error::kNone) {
                    last(*refusal);
                } else {
                    conclude(*call, fault, last);
                }
            });
    };
    find_changeable(call, name, std::move(verdict), std::move(change));
}

void delete_stream(const CallPtr& call, const std::string& name, Verdict verdict) {
    auto erase = [call](const streaming::Definition& stream, Verdict then) {
        if (is_linked(stream.settings)) {
            then({Error::kPolicyViolation,
                  "the stream captures or publishes MQTT's topics, which would end with it; delete "
                  "its records, or ask an operator to delete it"});
            return;
        }
        if (!call->note_administered(stream.name)) {
            return;
        }
        call->streams().catalog.erase(
            stream.name,
            [call, last = std::move(then)](Fault fault) mutable { conclude(*call, fault, last); });
    };
    find_changeable(call, name, std::move(verdict), std::move(erase));
}

Refusal add_partitions(const kafka::CreatePartitionsRequest::Wanted& wanted, Settings& settings) {
    const std::int64_t added = wanted.partitions - std::int64_t{settings.partitions};
    if (added <= 0) {
        return {Error::kInvalidPartitions, absl::StrCat("the stream has ", settings.partitions,
                                                        " partitions already; ask for more")};
    }
    if (wanted.assignments && !wanted.assignments->empty() &&
        std::ssize(*wanted.assignments) != added) {
        return {Error::kInvalidReplicaAssignment,
                "give one assignment for each new partition, or none"};
    }
    settings.partitions = static_cast<std::uint32_t>(wanted.partitions);
    return settings.partitions > streaming::kPartitionsMax ? refusal_of_count() : Refusal{};
}

template <typename Request>
void alter_resources(const CallPtr& call, Request asked) {
    const auto request = std::make_shared<Request>(std::move(asked));
    auto decide = [call, request](std::size_t place, Verdict verdict) {
        const auto& resource = request->resources[place];
        if (resource.type != ResourceType::kTopic) {
            verdict({Error::kInvalidRequest,
                     "only topics can be altered; the hub has a configuration file"});
            return;
        }
        alter_stream(
            call, resource.name, request->validate_only,
            [request, place](Settings& settings) {
                return change_configs(request->resources[place].configs, settings);
            },
            std::move(verdict));
    };
    decide_each(
        call, names_of(request->resources), std::move(decide),
        [call, request](const kafka::TopicResults& results) {
            kafka::AlterConfigsResponse response;
            for (const kafka::TopicResult& result : results.topics) {
                const ResourceType type = request->resources[response.resources.size()].type;
                response.resources.push_back({result.error, result.message, type, result.name});
            }
            call->answer(response);
        });
}

Refusal describe_resource(const Call& call, const kafka::DescribeConfigsRequest::Resource& wanted,
                          const Found& found, ConfigEntries& entries) {
    if (wanted.type == ResourceType::kBroker) {
        for (const kafka::Node& node : call.cluster().brokers()) {
            if (wanted.name == absl::StrCat(node.id)) {
                entries = broker_configs(node.id);
            }
        }
        // The empty name asks for what was altered for all brokers.
        return entries.empty() && !wanted.name.empty()
                   ? Refusal{Error::kInvalidRequest, "there is no such broker"}
                   : Refusal{};
    }
    if (wanted.type != ResourceType::kTopic) {
        return {Error::kInvalidRequest, "only topics and brokers have configs"};
    }
    if (!streaming::is_stream_name(wanted.name)) {
        return refusal_of_name();
    }
    if (!found.stream) {
        return found.denied ? refusal_of_right("see") : admin_refusal_of(found.fault);
    }
    entries = topic_configs(found.stream->settings);
    return {};
}

void describe_resources(const CallPtr& call, const kafka::DescribeConfigsRequest& request,
                        const std::vector<Found>& found) {
    kafka::DescribeConfigsResponse response;
    std::set<std::pair<ResourceType, std::string_view>>
        seen;  // a repeat would multiply the response
    for (std::size_t place = 0; place < found.size(); ++place) {
        const auto& wanted = request.resources[place];
        auto& out = response.resources.emplace_back();
        const Refusal refusal = seen.emplace(wanted.type, wanted.name).second
                                    ? describe_resource(*call, wanted, found[place], out.entries)
                                    : refusal_of_repeat();
        out.result = {refusal.error, refusal.message, wanted.type, wanted.name};
        if (wanted.keys && !wanted.keys->empty()) {
            std::erase_if(out.entries, [&](const auto& entry) {
                return std::count(wanted.keys->begin(), wanted.keys->end(), entry.config.name) == 0;
            });
        }
        for (auto& entry : out.entries) {
            if (!request.with_synonyms) {
                entry.synonyms.clear();
            }
        }
    }
    call->answer(response);
}

}  // namespace

void serve(const CallPtr& call, kafka::CreateTopicsRequest request) {
    const auto names = names_of(request.topics);
    decide_each(
        call, names,
        [call, kept = std::move(request)](std::size_t place, Verdict verdict) {
            create_stream(call, kept.topics[place], kept.validate_only, std::move(verdict));
        },
        [call](const kafka::TopicResults& results) { call->answer(without_repeats(results)); });
}

void serve(const CallPtr& call, kafka::CreatePartitionsRequest request) {
    const auto names = names_of(request.topics);
    decide_each(
        call, names,
        [call, kept = std::move(request)](std::size_t place, Verdict verdict) {
            const auto& wanted = kept.topics[place];
            alter_stream(call, wanted.name, kept.validate_only,
                         std::bind_front(add_partitions, wanted), std::move(verdict));
        },
        [call](const kafka::TopicResults& results) { call->answer(without_repeats(results)); });
}

void serve(const CallPtr& call, const kafka::DeleteTopicsRequest& request) {
    decide_each(
        call, request.topics,
        [call, names = request.topics](std::size_t place, Verdict verdict) {
            delete_stream(call, names[place], std::move(verdict));
        },
        [call](const kafka::TopicResults& results) {
            kafka::DeleteTopicsResponse response;
            for (const kafka::TopicResult& result : without_repeats(results).topics) {
                response.topics.push_back({result.name, result.error});
            }
            call->answer(response);
        });
}

void serve(const CallPtr& call, kafka::DescribeConfigsRequest request) {
    Lookup lookup{{}, std::nullopt, true};
    for (const auto& resource : request.resources) {
        lookup.names.push_back(resource.type == ResourceType::kTopic ? resource.name : "");
    }
    find_streams(call, std::move(lookup),
                 std::bind_front(describe_resources, call, std::move(request)));
}

void serve(const CallPtr& call, kafka::AlterConfigsRequest request) {
    alter_resources(call, std::move(request));
}

void serve(const CallPtr& call, kafka::IncrementalAlterConfigsRequest request) {
    alter_resources(call, std::move(request));
}

}  // namespace causeway::broker
