// A set's part in a second campus (docs/decisions/0052-second-campus.md). It sees every entry
// before the other parts. A set that serves applies its entries, and notes what it has refused. A
// set that stands by applies only orders: it stages the other campus's table and entries as rows,
// and applies them up to a cut. Apply thread only.
//
// Invariants (INV-one-cut):
// - A set that stands by has no outputs.
// - But for its rows in Table::kCampus, its table is that of the other campus at `performed`.
// - The table changes only on the way to a cut that the control group has recorded.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "core/state/machine.h"
#include "core/state/table/campus_rows.h"

namespace causeway::state {

class CampusFollower {
public:
    // The follower puts new parts into `parts` when it replaces the table.
    CampusFollower(Kv& kv, std::unique_ptr<Machine::Parts>& parts) : kv_(kv), parts_(parts) {}

    // False: the row is damaged.
    bool load();
    void flush();
    [[nodiscard]] const CampusStatus& status() const { return row_.status; }
    // Whether the table is being replaced. It then mixes two states, so the other parts are empty.
    [[nodiscard]] bool replaces_table() const { return row_.swap != CampusRow::Swap::kNotBegun; }

    void apply(Index index, const SharedBytes& entry, Outputs& out);
    [[nodiscard]] std::vector<Undone> undone_in(Index index) const;

private:
    void perform(Index index, const SharedBytes& entry, Outputs& out);
    void obey_while_serving(const CampusOrder& order, Index index);
    void obey_while_standing_by(const CampusOrder& order);
    void promote(const CampusOrder& order, Index index, const SharedBytes& entry);
    void begin_staging(const CampusOrder& order);
    void discard_staged();
    void forget_notes(Index upto);

    // Effect: does a bounded slice of the work that brings the table to `cut`.
    void advance(Position cut);
    void erase_slice();
    void unpack_slice();
    void perform_bundles(Index upto);
    [[nodiscard]] SharedBytes first_staged() const;

    Kv& kv_;
    std::unique_ptr<Machine::Parts>& parts_;
    CampusRow row_;
    CampusRow stored_;
};

}  // namespace causeway::state
