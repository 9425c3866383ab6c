#include "core/state/shadow/stored_commands.h"

#include <utility>

#include "core/base/concat.h"
#include "core/shadow/topics.h"
#include "core/state/table/rows.h"

namespace causeway::state {

std::string LoadedCommand::topic(std::string_view last) const {
    return shadow::command_topic(device(), id(), last);
}

LoadedCommand StoredCommands::load(std::string key) const {
    LoadedCommand command{{std::move(key)}};
    command.exists = table_.load_row(command.stored_row, command.row);
    return command;
}

LoadedCommand StoredCommands::load(std::string_view device, std::string_view id) const {
    return load(ShadowTable::row_key(ShadowTable::Kind::kCommand, device, id));
}

LoadedCommand StoredCommands::find(std::string_view device, std::string_view name) const {
    constexpr std::size_t kLookedAtMax = 256;
    LoadedCommand by_id = load(device, name);
    if (by_id.exists && !is_outcome(by_id.row.state)) {
        return by_id;
    }
    for (LoadedCommand& open : open_for(device)) {
        if (open.row.job == name) {
            return std::move(open);
        }
    }
    if (by_id.exists) {
        return by_id;
    }
    // Ids rise with time, and that of a job's commands is as old as the job, so it comes early.
    std::string id(name);
    std::size_t looked_at = 0;
    table_.scan_subject_rows(
        ShadowTable::Kind::kCommand, device, {}, [&](std::string_view one, std::string_view bytes) {
            if (shadow::CommandRow row; decode(bytes, row) && row.job == name) {
                id = one;
            }
            return ++looked_at < kLookedAtMax;
        });
    return load(device, id);
}

// This scans the retained messages, since the device's command rows cover a whole day.
std::vector<StoredCommands::RetainedCommand> StoredCommands::retained_for(
    std::string_view device) const {
    std::vector<RetainedCommand> all;
    std::size_t looked_at = 0;
    const std::string filter = shadow::command_topic(device, "+", shadow::kRequestLevel);
    retained_.scan(filter, {}, [&](std::string_view topic, std::string_view bytes) {
        const std::string_view id = id_of_request(shadow::address_of(topic));
        if (RetainedRow row; !id.empty() && decode(bytes, row) && row.expires_at != 0 &&
                             !context_.has_expired(row.expires_at)) {
            all.push_back({std::string(id), std::string(parse_body(row.body).payload)});
        }
        return ++looked_at < 4 * shadow::kWaitingCommandsMax;
    });
    return all;
}

std::vector<LoadedCommand> StoredCommands::open_for(std::string_view device) const {
    std::vector<LoadedCommand> open;
    for (const RetainedCommand& one : retained_for(device)) {
        if (LoadedCommand command = load(device, one.command_id);
            command.exists && !is_outcome(command.row.state)) {
            open.push_back(std::move(command));
        }
    }
    return open;
}

shadow::Answer StoredCommands::show_command(const shadow::Query& query) const {
    const LoadedCommand command = load(query.subject, query.name);
    return command.exists ? shadow::Answer{200, command.json(context_.calendar())}
                          : shadow::rejection(404, "the device has no command with this id",
                                              {context_.date() / 1000, {}});
}

shadow::Answer StoredCommands::list_commands(const shadow::Query& query) const {
    return table_.json_page(
        ShadowTable::Kind::kCommand, query, "commands", [&](auto id, std::string_view bytes) {
            shadow::CommandRow row;
            return decode(bytes, row) && query.wants(row.state)
                       ? command_json(query.subject, id, row, context_.calendar())
                       : std::string();
        });
}

shadow::Answer StoredCommands::show_file(const shadow::Query& query) const {
    const shadow::Stamp stamp{context_.date() / 1000, {}};
    const LoadedCommand command =
        query.name.empty() ? LoadedCommand{} : find(query.subject, query.name);
    const shadow::CommandRow& row = command.row;
    if (!command.exists || row.file == 0) {
        return shadow::rejection(404, "the device has no such command with a file", stamp);
    }
    if (command.awaits_job_stage()) {
        return shadow::rejection(403, "the job has not admitted the device to a stage yet", stamp);
    }
    return is_outcome(row.state)
               ? shadow::rejection(410, concat("the command has ended as ", name(row.state)), stamp)
               : shadow::Answer{200, concat(row.file)};
}

}  // namespace causeway::state
