// The runtime's part in the control group: which node this directory is, what the disk keeps of the
// control state, and what a change of the cluster means for links and sets.
#include <algorithm>
#include <utility>

#include "cluster/members/address.h"
#include "cluster/members/admission.h"
#include "cluster/node/data_fit.h"
#include "cluster/node/runtime.h"

namespace causeway::node {
namespace {

constexpr std::uint64_t kSaveAgainMs = 1'000;
constexpr MonoMs kAloneMs = 3'000;
// Numbers of seeds in the table of links; no node's.
constexpr std::uint64_t kFirstSeed = std::uint64_t{1} << 62U;
// Those a cluster begins with hold its sets.
constexpr control::Roles kBoth{true, true};

}  // namespace

// --- the start ---------------------------------------------------------------------------------

Result<> Node::Runtime::open_membership() {
    auto known = load_membership(*files_);
    if (!known) {
        return refuse(OpenFault::kDamage, options_.data_dir + ": " + known.error().message);
    }
    if (auto fits = check_membership(options_, *known, has_links(), *files_); !fits) {
        return refuse(OpenFault::kConfiguration, fits.error().message);
    }
    if (*known) {
        membership_ = **known;
        options_.self = membership_.self;
        return membership_.joined ? take_shape() : Result<>{};
    }
    membership_ = Membership{options_.self, false};
    return store_membership(*files_, membership_);
}

// Who joined learned how many sets there are from the cluster.
Result<> Node::Runtime::take_shape() {
    options_.members.clear();
    control::Machine machine;
    const auto image = load_control(*files_);
    if (!image || !*image || !machine.restore((*image)->state) || machine.model().sets == 0) {
        return refuse(
            OpenFault::kDamage,
            options_.data_dir + ": what this node learned when it joined is gone: " +
                (image ? "join again with an empty data directory" : image.error().message));
    }
    options_.sets = machine.model().sets;
    make_sets();
    return {};
}

raft::Configuration Node::Runtime::bootstrap() const {
    raft::Configuration configuration;
    for (const Member& member : options_.members) {
        configuration.voters.push_back(member.id);
    }
    std::sort(configuration.voters.begin(), configuration.voters.end());
    if (configuration.voters.empty() && !membership_.joined) {
        configuration.voters.push_back(options_.self);
    }
    return configuration;
}

Result<> Node::Runtime::open_control() {
    ControlOptions options;
    options.self = options_.self;
    options.uuid = identity_.id;
    options.boot = identity_.boot;
    options.name = options_.name;
    options.address = address_text(options_.host, options_.port);
    options.roles = control::Roles{options_.gateway, options_.core};
    options.version = options_.version;
    options.level = options_.level;
    options.finish_upgrade_ms = options_.finish_upgrade_ms;
    options.cluster = options_.cluster;
    options.sets = options_.sets;
    options.voters_per_set = options_.voters_per_set;
    options.balance_ms = options_.balance_ms;
    options.gateways_leave_ms = options_.gateways_leave_ms;
    for (const Member& member : options_.members) {
        options.founders.push_back({member.name, address_text(member.host, member.port), kBoth});
    }
    if (options_.members.empty() && !membership_.joined) {
        options.founders.push_back({options_.name, options.address, kBoth});
    }
    control_ = std::make_unique<Control>(options, *core_, clock_, *this, *this);
    gate_ = std::make_unique<PeerGate>(*core_, *control_, options_.version);
    auto image = load_control(*files_);
    if (!image) {
        return refuse(OpenFault::kDamage, options_.data_dir + ": " + image.error().message);
    }
    Recovery from = recovery();
    auto reader =
        recover_control(from, replica_options(control::kControlGroup), *image, control_->group());
    if (!reader) {
        return refuse(reader.error());
    }
    control_reader_ = std::move(*reader);
    return {};
}

// --- ControlPorts ------------------------------------------------------------------------------

void Node::Runtime::save_control(ControlImage image) {
    write_image(encode(image), image.applied, image.replica);
}

// No space, or worse: the state is in the log as well, so trying again is all there is to do.
void Node::Runtime::write_image(const std::string& bytes, Index applied, bool replica) {
    apply_thread_.run_apart([this, bytes, applied, replica] {
        const auto stored = store_control(*files_, bytes);
        const std::string why = stored ? "" : stored.error().message;
        loop_.post([this, why, bytes, applied, replica] {
            if (why.empty()) {
                control_->on_saved(applied, replica);
                return;
            }
            if (options_.note) {
                options_.note("the control state cannot be saved: " + why);
            }
            save_again_ = std::make_unique<io::Timer>(
                loop_, [this, bytes, applied, replica] { write_image(bytes, applied, replica); });
            save_again_->start(kSaveAgainMs);
        });
    });
}

void Node::Runtime::control_changed(const SharedModel& model) {
    end_if_too_old(*model);
    follow_agreement(*model);
    if (!control_) {
        return;  // it is being made
    }
    control_->on_changed();
    tell_rules(*model);
    if (level_watcher_) {
        level_watcher_(model->level);
    }
    tell_documents(model);
    if (!links_) {
        return;
    }
    gate_->forget_newcomers();  // the links close a way whose line gets a name
    links_->set_peers(peers_of(*model));
    for (const NodeId peer : gate_->former_members()) {
        links_->reject(peer, "it is no member of this cluster any more");
    }
}

std::vector<link::PeerAddress> Node::Runtime::peers_of(const control::Model& model) const {
    std::vector<link::PeerAddress> peers;
    for (const auto& [id, node] : model.nodes) {
        auto [host, port] = split_address(node.address);
        peers.push_back(link::PeerAddress{id, node.name, std::move(host), port});
        if (const auto said = moved_to_.find(id); said != moved_to_.end()) {
            peers.back().others.push_back(said->second);
        }
        // The whole cluster may have moved while it was down: the configuration says where to.
        for (const Member& member : options_.members) {
            if (member.name == node.name) {
                peers.back().others.push_back({member.host, member.port});
            }
        }
    }
    for (const auto& [id, address] : gate_->newcomers()) {
        auto [host, port] = split_address(address);
        peers.push_back(link::PeerAddress{id, "", std::move(host), port});
    }
    for (std::size_t i = 0; seeking_ && i < options_.seeds.size(); ++i) {
        const auto& [host, port] = options_.seeds[i];
        if (host != options_.host || port != options_.port) {
            peers.push_back(link::PeerAddress{NodeId(kFirstSeed + i), "", host, port});
        }
    }
    if (model.nodes.empty()) {
        for (const Member& member : options_.members) {
            peers.push_back(link::PeerAddress{member.id, member.name, member.host, member.port});
        }
    }
    return peers;
}

// A node that joined knows the others from the control group alone. If it finds none of them where
// they were, it greets its seeds: they hear where it is, and come.
void Node::Runtime::watch_links() {
    if (options_.seeds.empty() || !links_ || control_->model().nodes.empty()) {
        return;
    }
    const auto& nodes = control_->model().nodes;
    const bool linked = std::any_of(nodes.begin(), nodes.end(), [this](const auto& node) {
        return links_->is_open(node.first);
    });
    const MonoMs now = clock_.mono_ms();
    linked_at_ = linked || linked_at_ == 0 ? now : linked_at_;
    seek(now - linked_at_ >= kAloneMs);
}

// Nobody speaks to a gateway that was removed, so silence is all that it can go by.
void Node::Runtime::watch_membership() {
    if (options_.core || options_.gateways_leave_ms == 0 || !options_.cut_off) {
        return;
    }
    const MonoMs now = clock_.mono_ms();
    led_at_ = control_->leader() || led_at_ == 0 ? now : led_at_;
    if (now - led_at_ >= options_.gateways_leave_ms) {
        options_.cut_off("this gateway has heard no leader of the cluster for " +
                         std::to_string(options_.gateways_leave_ms / 1000) +
                         " s (cluster.gateways_leave_after_s) and may have been removed; it joins "
                         "again at its next start");
    }
}

void Node::Runtime::seek(bool seeking) {
    if (std::exchange(seeking_, seeking) != seeking) {
        links_->set_peers(peers_of(control_->model()));
    }
}

// At once: there may be no leader to decide it because the nodes do not find each other.
void Node::Runtime::look_for(const control::UpdateNode& moved) {
    auto [host, port] = split_address(moved.address);
    if (links_ && port != 0 && control_->model().nodes.contains(moved.node)) {
        moved_to_[moved.node] = link::Place{std::move(host), port};
        links_->set_peers(peers_of(control_->model()));
    }
}

// A leader has made this node a learner of a group it does not hold.
void Node::Runtime::open_group(GroupId group) {
    const raft::Start nothing;
    if (group == control::kControlGroup) {
        if (control_->group().replica() == nullptr) {
            control_reader_ = std::make_unique<replica::WalReader>(writer_->log(), group,
                                                                   replica::WalReader::New{});
            control_->group().hold(replica_options(group), nothing, *control_reader_,
                                   control::Machine());
        }
        return;
    }
    const auto start =
        core_->find_set(group) == nullptr ? departures_->welcome(group) : std::nullopt;
    if (!start) {
        return;
    }
    Held& held = held_[group];
    held.kv = store_->kv(group);
    auto machine = std::make_unique<state::Machine>(*held.kv);
    if (auto loaded = machine->load(); !loaded) {
        fatal_(loaded.error().message);
        return;
    }
    held.reader =
        std::make_unique<replica::WalReader>(writer_->log(), group, replica::WalReader::New{});
    add_set(group, *start, held, std::move(machine));
}

void Node::Runtime::reply(std::uint64_t connection, const wire::Reply& reply) {
    if (links_) {
        links_->reply(connection, reply);
    }
}

void Node::Runtime::tell_rules(const control::Model& model) {
    const control::RuleVersion* rules = control::find_rules(model, model.active_rules);
    if (rules_watcher_ && rules != nullptr && rules->version != rules_told_) {
        rules_told_ = rules->version;
        rules_watcher_(*rules);
    }
}

// Shares the model's memory; the model is never changed.
void Node::Runtime::tell_documents(const SharedModel& model) {
    if (model->documents_revision == documents_told_) {
        return;
    }
    documents_told_ = model->documents_revision;
    const SharedDocuments documents(model, &model->documents);
    for (auto& watcher : documents_watchers_) {
        watcher(documents);
    }
}

// --- for Node ----------------------------------------------------------------------------------

void Node::Runtime::view(io::Loop& loop, absl::AnyInvocable<void(ClusterView)> take) {
    loop_.post([this, &loop, take = std::move(take)]() mutable {
        control_->view([&loop, take = std::move(take)](ClusterView view) mutable {
            loop.post([view = std::move(view), take = std::move(take)]() mutable {
                take(std::move(view));
            });
        });
    });
}

void Node::Runtime::propose(io::Loop& loop, control::Command command,
                            absl::AnyInvocable<void(Answer)> take) {
    loop_.post([this, &loop, command = std::move(command), take = std::move(take)]() mutable {
        if (const auto* moved = std::get_if<control::UpdateNode>(&command)) {
            look_for(*moved);
        }
        control_->propose(command, [&loop, take = std::move(take)](Answer answer) mutable {
            loop.post([answer = std::move(answer), take = std::move(take)]() mutable {
                take(std::move(answer));
            });
        });
    });
}

void Node::Runtime::watch_rules(io::Loop& loop,
                                absl::AnyInvocable<void(control::RuleVersion)> take) {
    auto shared = std::make_shared<decltype(take)>(std::move(take));
    loop_.post([this, &loop, shared] {
        rules_watcher_ = [&loop, shared](const control::RuleVersion& rules) {
            loop.post([shared, rules] { (*shared)(rules); });
        };
        tell_rules(control_->model());
    });
}

void Node::Runtime::watch_documents(io::Loop& loop,
                                    absl::AnyInvocable<void(SharedDocuments)> take) {
    auto shared = std::make_shared<decltype(take)>(std::move(take));
    loop_.post([this, &loop, shared] {
        documents_watchers_.emplace_back([&loop, shared](const SharedDocuments& documents) {
            loop.post([shared, documents] { (*shared)(documents); });
        });
        documents_watchers_.back()(
            std::make_shared<const control::Documents>(control_->model().documents));
        documents_told_ = control_->model().documents_revision;
    });
}

void Node::Runtime::watch_level(io::Loop& loop, absl::AnyInvocable<void(std::uint32_t)> take) {
    auto shared = std::make_shared<decltype(take)>(std::move(take));
    loop_.post([this, &loop, shared] {
        level_watcher_ = [&loop, shared,
                          told = std::optional<std::uint32_t>()](std::uint32_t level) mutable {
            if (std::exchange(told, level) != level) {
                loop.post([shared, level] { (*shared)(level); });
            }
        };
        level_watcher_(control_->model().level);
    });
}

void Node::Runtime::rules_active(std::uint64_t version) {
    loop_.post([this, version] { control_->set_rules_active(version); });
}

void Node::Runtime::answer_nodes(io::Loop& loop,
                                 absl::AnyInvocable<void(const std::string&, Reply)> answer) {
    auto shared = std::make_shared<decltype(answer)>(std::move(answer));
    loop_.post([this, &loop, shared] {
        answerer_ = [&loop, shared](const std::string& question, Reply reply) {
            loop.post([shared, question, reply = std::move(reply)]() mutable {
                (*shared)(question, std::move(reply));
            });
        };
    });
}

void Node::Runtime::ask_nodes(io::Loop& loop, std::string question,
                              absl::AnyInvocable<void(std::vector<NodeAnswer>)> take) {
    loop_.post([this, &loop, question = std::move(question), take = std::move(take)]() mutable {
        control_->ask_nodes(
            question, [&loop, take = std::move(take)](std::vector<NodeAnswer> answers) mutable {
                loop.post([answers = std::move(answers), take = std::move(take)]() mutable {
                    take(std::move(answers));
                });
            });
    });
}

void Node::Runtime::transfer(io::Loop& loop, GroupId set, NodeId to,
                             absl::AnyInvocable<void(Answer)> take) {
    loop_.post([this, &loop, set, to, take = std::move(take)]() mutable {
        control_->transfer(set, to, [&loop, take = std::move(take)](Answer answer) mutable {
            loop.post([answer = std::move(answer), take = std::move(take)]() mutable {
                take(std::move(answer));
            });
        });
    });
}

}  // namespace causeway::node
