#include "gateway/admin/backup/survivors.h"

#include <algorithm>
#include <filesystem>
#include <utility>

#include "cluster/node/disk_layers.h"
#include "core/raft/quorum.h"
#include "gateway/admin/backup/files.h"
#include "gateway/admin/backup/replacement.h"

namespace causeway::backup {
namespace {

// False if that cannot be told.
bool lacks_data(const std::filesystem::path& data) {
    std::error_code unknown;
    return !exists(data / "wal", unknown) && !unknown && !exists(data / kPreviousFolder, unknown);
}

// The first of `folders` is the node's own, and the others are those of --with.
Result<> check_given(const std::vector<std::string>& folders) {
    for (std::size_t i = 1; i < folders.size(); ++i) {
        if (lacks_data(folders[i])) {
            return fail(
                "--with " + folders[i] +
                " holds no data of a hub: name the folder that has `wal` and `store` in it");
        }
        for (std::size_t k = 0; k < i; ++k) {
            if (std::error_code unknown;
                std::filesystem::equivalent(folders[i], folders[k], unknown)) {
                return fail("--with " + folders[i] +
                            (k == 0 ? " is this node's own data directory" : " is named twice") +
                            ": name each other survivor once");
            }
        }
    }
    return {};
}

}  // namespace

Result<std::shared_ptr<wal::Disk>> lock_data(const std::string& data_dir) {
    if (lacks_data(data_dir)) {
        return fail(data_dir + " holds no data of a hub: mount its volume, or fix node.data_dir");
    }
    if (const auto owned = check_owner(data_dir); !owned) {
        return tl::unexpected(owned.error());
    }
    return node::open_disk_with_test_layer(data_dir).map_error([&](const wal::DiskError& error) {
        return error.fault == wal::DiskFault::kBusy
                   ? Error{data_dir + " is in use: stop the hub that runs there"}
                   : error_of(error);
    });
}

Result<Survivors> Survivors::open(wal::Disk& files, const node::NodeOptions& node,
                                  const std::vector<std::string>& others, const Fatal& fatal) {
    std::vector<std::string> folders = others;
    folders.insert(folders.begin(), node.data_dir);
    if (const auto given = check_given(folders); !given) {
        return tl::unexpected(given.error());
    }
    Survivors survivors;
    node::NodeOptions options = node;
    for (const std::string& folder : folders) {
        options.data_dir = folder;
        if (!survivors.all_.empty()) {
            auto lock = lock_data(folder);
            if (!lock) {
                return fail("--with: " + lock.error().message);
            }
            survivors.locks_.push_back(std::move(*lock));
        }
        auto one = Survivor::open(survivors.all_.empty() ? files : *survivors.locks_.back(),
                                  options, fatal);
        if (!one) {
            return tl::unexpected(one.error());
        }
        survivors.all_.push_back(std::move(*one));
    }
    if (const auto kin = survivors.check_kinship(folders); !kin) {
        return tl::unexpected(kin.error());
    }
    return survivors;
}

// Two clusters may have one name, but they have no data directory in common.
Result<> Survivors::check_kinship(const std::vector<std::string>& folders) const {
    const auto knows = [](const Survivor& one, const Survivor& other) {
        const control::Model& model = one.control().model();
        const auto is_other = [&other](const auto& node) {
            return node.second.uuid == other.uuid();
        };
        return std::ranges::any_of(model.nodes, is_other) ||
               std::ranges::count(model.removed, other.uuid(), &control::RemovedNode::uuid) != 0;
    };
    for (std::size_t i = 1; i < all_.size(); ++i) {
        const Survivor& one = *all_[i];
        if (one.control().model().cluster_id != own().control().model().cluster_id ||
            !(knows(one, own()) || knows(own(), one))) {
            return fail(folders[i] + " is of another cluster than " + folders[0] +
                        ", or one of them was recovered already: leave it out");
        }
        for (std::size_t k = 0; k < i; ++k) {
            if (all_[k]->uuid() == one.uuid()) {
                return fail(folders[i] + " and " + folders[k] +
                            " are of the same node: name each survivor once");
            }
        }
    }
    return {};
}

// A node without a replica has a copy of the state, which is committed but has no term.
const Survivor& Survivors::of_control() const {
    const auto end_of = [](const auto& one) { return one->end_of(control::kControlGroup); };
    const Survivor* newest = std::ranges::max_element(all_, {}, end_of)->get();
    for (const auto& one : all_) {
        const Index applied = one->control().model().applied;
        if (applied > end_of(one).second && applied > newest->control().model().applied) {
            newest = one.get();
        }
    }
    return *newest;
}

const Survivor* Survivors::of_set(GroupId set) const {
    const Survivor* newest = nullptr;
    for (const auto& one : all_) {
        if (one->holds(set) && (newest == nullptr || one->end_of(set) > newest->end_of(set))) {
            newest = one.get();
        }
    }
    return newest;
}

bool Survivors::includes(const control::Node& node) const {
    return std::ranges::any_of(all_, [&node](const auto& one) { return one->uuid() == node.uuid; });
}

NodeId Survivors::id_of(const Survivor& one) const {
    for (const auto& [id, node] : model().nodes) {
        if (node.uuid == one.uuid()) {
            return id;
        }
    }
    return {};
}

bool Survivors::are_majority_of(GroupId group) const {
    const auto members = model().groups.find(group);
    if (members == model().groups.end()) {
        return false;
    }
    const std::vector<NodeId>& voters = members->second.voters;
    const auto here = std::ranges::count_if(all_, [&](const auto& one) {
        return std::ranges::count(voters, id_of(*one)) != 0 && one->end_of(group).second &&
               (!group || one->holds(group));
    });
    return raft::is_majority(static_cast<std::size_t>(here), voters.size());
}

}  // namespace causeway::backup
