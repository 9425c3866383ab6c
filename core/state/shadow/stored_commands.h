// Reads the commands to a set's devices, which DeviceCommands writes. Apply thread only.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "core/shadow/texts.h"
#include "core/state/session/retained.h"
#include "core/state/shadow/table.h"

namespace causeway::state {

struct LoadedCommand {
    ShadowTable::StoredRow stored_row;
    shadow::CommandRow row{};
    bool exists = false;

    [[nodiscard]] std::string_view device() const {
        return ShadowTable::subject_of_key(stored_row.key);
    }
    [[nodiscard]] std::string_view id() const { return ShadowTable::name_of_key(stored_row.key); }
    [[nodiscard]] std::string topic(std::string_view last) const;
    [[nodiscard]] std::string json(const Calendar& calendar) const {
        return command_json(device(), id(), row, calendar);
    }
    [[nodiscard]] bool awaits_job_stage() const { return row.state == shadow::State::kQueued; }
};

class StoredCommands {
public:
    struct RetainedCommand {
        std::string command_id;
        std::string payload;
    };

    StoredCommands(Context& context, ShadowTable& table, Retained& retained)
        : context_(context), table_(table), retained_(retained) {}

    [[nodiscard]] LoadedCommand load(std::string key) const;
    [[nodiscard]] LoadedCommand load(std::string_view device, std::string_view id) const;
    // Returns the command whose id, or whose job, has this name. An open one comes first.
    [[nodiscard]] LoadedCommand find(std::string_view device, std::string_view name) const;
    [[nodiscard]] std::vector<RetainedCommand> retained_for(std::string_view device) const;
    // Returns the device's commands that have no outcome, in the order of their ids.
    [[nodiscard]] std::vector<LoadedCommand> open_for(std::string_view device) const;

    [[nodiscard]] shadow::Answer show_command(const shadow::Query& query) const;
    [[nodiscard]] shadow::Answer list_commands(const shadow::Query& query) const;
    [[nodiscard]] shadow::Answer show_file(const shadow::Query& query) const;

private:
    Context& context_;
    ShadowTable& table_;
    Retained& retained_;
};

}  // namespace causeway::state
