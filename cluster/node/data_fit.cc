#include "cluster/node/data_fit.h"

#include <string>

#include "cluster/members/admission.h"
#include "cluster/members/identity.h"

namespace causeway::node {
namespace {

// A hub that has always been alone would go on alone, and never look for the nodes that its
// configuration names. Where there have been others, that list may be stale and does no harm.
Result<> check_not_alone(const NodeOptions& options, wal::Disk& files) {
    const bool names_others =
        options.members.size() > 1 || (options.members.empty() && !options.seeds.empty());
    const auto machine = names_others ? read_stored_control_state(files) : std::nullopt;
    if (!machine || !control::was_always_alone(machine->model())) {
        return {};
    }
    return fail(options.data_dir +
                " holds the data of a hub that has run alone, and the configuration names other "
                "nodes: to make it the first node of a cluster with its data, run `causeway "
                "cluster grow --config FILE`; any other node needs an empty data directory");
}

// Returns whether the stored control state gives `name` the id `self`. Ids in the configuration are
// list positions, which may change after the founding, so the name then identifies the node.
bool has_name(NodeId self, const std::string& name, wal::Disk& files) {
    const auto machine = read_stored_control_state(files);
    const control::Node* named = machine ? control::find_node(machine->model(), name) : nullptr;
    return named != nullptr && named->id == self;
}

}  // namespace

Result<> check_membership(const NodeOptions& options, const std::optional<Membership>& known,
                          bool has_links, wal::Disk& files) {
    if (!known && options.members.empty() && has_links) {
        return fail("this node is no member of cluster " + options.cluster +
                    " yet: causeway cluster join --config FILE");
    }
    if (!known || known->joined) {
        return {};
    }
    if (auto fits = check_not_alone(options, files); !fits) {
        return fits;
    }
    if (!(known->self == options.self) && !has_name(known->self, options.name, files)) {
        return fail(options.data_dir + " is node " + std::to_string(known->self.value()) +
                    "'s, and the configuration says this is " + options.name);
    }
    return {};
}

Result<> check_data_directory(const NodeOptions& options, bool has_links, wal::Disk& files) {
    if (const auto identity = read_identity(files, options.data_dir, 1); !identity) {
        return tl::unexpected(identity.error());
    }
    const auto known = load_membership(files);
    const auto image = load_control(files);
    if (!known || !image) {
        return fail(options.data_dir + ": " + (known ? image.error() : known.error()).message);
    }
    if (!*known && options.members.empty() && !options.seeds.empty() && !*image) {
        return {};  // The node will join when it starts.
    }
    if (auto fits = check_membership(options, *known, has_links, files); !fits) {
        return fits;
    }
    const auto machine = read_stored_control_state(files);
    const std::uint32_t sets = machine ? control::founding_sets(machine->model()) : 0;
    const bool joined = known->value_or(Membership{}).joined;  // The cluster sets its set count.
    if (joined && sets == 0) {
        return fail(options.data_dir +
                    ": what this node learned when it joined is gone: join again with an empty "
                    "data directory");
    }
    if (!joined && sets != 0 && sets != options.sets) {
        return fail("cluster.sets is " + std::to_string(options.sets) + ", but the data in " +
                    options.data_dir + " began with another number: set cluster.sets to " +
                    std::to_string(sets) + ", unless it last ran with this one" +
                    std::string{kChangedSetCountRemedy});
    }
    return {};
}

}  // namespace causeway::node
