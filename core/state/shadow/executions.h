// Answers the devices that know their commands as the job executions of AWS IoT
// (docs/decisions/0099-open-jobs-and-executions.md). It stores nothing of its own. Apply thread
// only.
#pragma once

#include <string>

#include "core/shadow/executions.h"
#include "core/state/shadow/calls.h"

namespace causeway::state {

class JobExecutions {
public:
    JobExecutions(Context& context, const StoredCommands& stored, DeviceCommands& commands)
        : context_(context), stored_(stored), commands_(commands) {}

    shadow::Answer apply(const shadow::Request& request, const shadow::Execution& asked);

private:
    struct Asked {
        const shadow::Request& request;
        const shadow::Execution& execution;
        shadow::ExecutionTexts texts;

        [[nodiscard]] std::string topic(std::string_view ending) const;
        [[nodiscard]] shadow::Answer accepted(std::string_view json) const;
        [[nodiscard]] shadow::Answer rejected(std::string_view code, std::string_view why,
                                              const shadow::CommandRow* row = nullptr) const;
    };

    shadow::Answer answer_from_pending(const Asked& asked);
    shadow::Answer answer_for_named(const Asked& asked);
    // With a null `command` it says that there is no execution.
    std::string describe(const Asked& asked, LoadedCommand* command);
    void update(LoadedCommand& command, const shadow::Execution& asked);

    Context& context_;
    const StoredCommands& stored_;
    DeviceCommands& commands_;
};

}  // namespace causeway::state
