// Compares a folder with a hub, and says which requests make the hub as the folder describes it
// (docs/decisions/0103-apply.md). Pure.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include <tl/expected.hpp>

#include "gateway/program/apply/folder.h"
#include "gateway/program/apply/objects.h"

namespace causeway::apply {

// What becomes of objects that the folder has managed, and no longer has.
enum class Leftovers : std::uint8_t { kKeep, kPrune, kRelease };

enum class Action : std::uint8_t { kCreate, kChange, kRemove };

struct Change {
    Key key;
    Action action{};
    Lines details{};  // Each names a setting with its old and its new value, but never a secret.
};

struct Request {
    std::string method;
    std::string path;
    Json body{};
};

// One request. That for the rules has a change for each of their objects, and any other has one.
struct Step {
    std::vector<Change> changes;
    Request request;
    Lines risks{};         // What the step does that somebody must confirm.
    bool deletes = false;  // The plan shows what the hub will ask to have confirmed.
    // The request for the rules names in `may_delete` what the plan shows. --yes adds these, which
    // are the queues and streams that the folder itself declares.
    Lines declared{};
};

struct Plan {
    std::string folder;
    std::vector<Step> steps{};
    std::vector<Key> unchanged{};
    std::vector<Key> leftovers{};  // They stay, and stay managed.
    std::vector<Key> released{};
    Lines notes{};
    // The folder's record now, while the steps are taken, and after the last of them. The one in
    // between has all objects of the other two, so that a killed run forgets none.
    Record record{};
    Record meanwhile{};
    Record finally{};
};

// Returns the keys of all objects that a plan needs to know.
[[nodiscard]] std::vector<Key> keys_to_read(const Folder& folder, const Hub& hub);

// Errors: every problem of the folder, each with its place.
[[nodiscard]] tl::expected<Plan, Lines> plan_of(const Folder& folder, const Hub& hub,
                                                Leftovers leftovers);

}  // namespace causeway::apply
