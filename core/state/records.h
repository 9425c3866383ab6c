// Records of a set: keys with values that the state does not look into (RecordPut, command.h), one
// each in the table; memory holds their number, bytes and the next revision only. A record may have
// a second row, with the time at which its device was last seen and the certificate that it last
// showed, and rows with its history. Those go with the record. Apply thread only.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "core/message/records.h"
#include "core/message/seen.h"
#include "core/shadow/search.h"
#include "core/state/table/context.h"
#include "core/state/table/queues.h"
#include "core/state/table/rows.h"

namespace causeway::state {

class Records {
public:
    explicit Records(Context& context) : context_(context) {}
    // False: damaged.
    bool load();
    void flush();

    // Effect: as RecordPut says; kQuotaExceeded above the limits of the set, kInvalid above those
    // of a record. Names the key in Outputs::changed_records.
    ResultCode put(const RecordPut& command, std::string& detail);
    ResultCode erase(const RecordDelete& command);
    // Effect: as DevicesSeen says. No record changes, and Outputs::changed_records names none.
    // Refusals go to the rules through `queues`.
    ResultCode note_seen(const DevicesSeen& command, Queues& queues);
    // Effect: so many revisions are never given out.
    void skip_revisions(std::uint64_t count);
    // Effect: erases a slice of what a split has given to the other half. True: nothing is left.
    bool erase_ghosts(std::string& cursor);

    [[nodiscard]] RecordsFound read(const RecordQuery& query) const;
    // The records that a search examines, which are never side records.
    [[nodiscard]] RecordsFound read_devices(const shadow::Search& search) const;
    // Effect: each device of the slice that was ever seen gets its time and its certificate.
    void read_last_seen(shadow::SearchSlice& slice) const;
    [[nodiscard]] std::uint64_t count() const { return totals_.count; }
    [[nodiscard]] std::uint64_t bytes() const { return totals_.bytes; }

private:
    using Totals = DeviceRecordTotalsRow;
    using Held = DeviceRecordRow;
    // The views live in scratch_, until the next call. revision 0: there is none.
    Held find(std::string_view key);
    void remove(std::string_view key, const Held& held);
    // Effect: stores the events of the device at `index`. Returns whether `seen` has changed.
    bool note_events(const DevicesSeen& command, std::size_t index, DeviceLastSeenRow& seen,
                     Queues& queues);
    void changed(std::string_view key);
    // Effect: the ledger has the record with so many bytes in the place of `held`; 0: not at all.
    void enter(std::string_view key, const Held& held, std::uint64_t bytes);

    Context& context_;
    Totals totals_;
    bool dirty_ = false;
    std::string scratch_;
    std::string record_;
};

}  // namespace causeway::state
