// The rows of shadows, commands and jobs in a set's table, and their totals, which are all that
// memory holds of shadows and commands. Apply thread only.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "core/shadow/model.h"
#include "core/state/table/context.h"

namespace causeway::state {

class ShadowTable {
public:
    // The second byte of a key. The subject, a slash and a name follow it.
    enum class Kind : char { kShadow = 's', kCommand = 'c', kJob = 'j', kJobDevice = 'd' };
    static constexpr std::size_t kSubjectAt = 2;

    // A row's key and stored bytes. Views of the decoded row point into `bytes`.
    struct StoredRow {
        std::string key;
        std::string bytes{};  // empty: there is no such row
    };

    explicit ShadowTable(Context& context) : context_(context) {}
    // Returns false if a row is damaged.
    bool load();
    void flush();

    [[nodiscard]] static std::string key(Kind kind, std::string_view subject,
                                         std::string_view name);
    [[nodiscard]] static std::string_view subject_in(std::string_view key);
    [[nodiscard]] static std::string_view name_in(std::string_view key);

    // Returns false if there is no such row.
    bool find(StoredRow& place, auto& row) const {
        if (!context_.kv.get(place.key, place.bytes)) {
            place.bytes.clear();
        }
        return !place.bytes.empty() && decode(place.bytes, row);
    }
    // Precondition of put() and erase(): find() has filled `place`, which was not written since.
    void put(const StoredRow& place, const auto& row) {
        scratch_.clear();
        encode(row, scratch_);
        put_scratch(place);
    }
    void erase(const StoredRow& place);
    // Visits the subject's rows and their names, after the name `after`. Empty: from the first.
    void scan(Kind kind, std::string_view subject, std::string_view after,
              Kv::Visitor visitor) const;
    // Returns {"LIST": […], "next": "…"} for the query. `item` gives a row's JSON, or nothing.
    using Item = absl::FunctionRef<std::string(std::string_view name, std::string_view row)>;
    [[nodiscard]] shadow::Answer page(Kind kind, const shadow::Query& query, std::string_view list,
                                      Item item) const;

    // Returns whether the rows may grow by `more_bytes`. The limit is that for the set's records. A
    // device's rows count for its product, and those of jobs have no tenant.
    [[nodiscard]] bool has_capacity(std::uint64_t more_bytes, std::string_view device = {}) const;
    [[nodiscard]] bool has_device(std::string_view key) const;
    [[nodiscard]] const shadow::Totals& totals() const { return totals_; }
    // Returns the totals for a change. The next flush() writes them.
    shadow::Totals& mutable_totals() {
        dirty_ = true;
        return totals_;
    }

private:
    void put_scratch(const StoredRow& place);
    void update_ledger(std::string_view key, Change bytes);

    Context& context_;
    shadow::Totals totals_;
    bool dirty_ = false;
    std::string scratch_;
};

}  // namespace causeway::state
