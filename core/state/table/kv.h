// The Kv port: the ordered table the state machine of one set keeps what does not live in memory
// in. Real implementation: core/store (RocksDB, one column of keys per set); simulated: MemoryKv.
//
// One thread (the apply thread of the set) uses an instance. Writes collect in a batch that the
// same instance's reads already see; commit() makes the batch one atomic step, and the *flushed*
// state of the table is always some prefix of the commits. An I/O error is not reported here: the
// implementation stops the process (a replica whose table cannot be trusted must not serve).
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include <absl/functional/function_ref.h>

#include "core/base/tagged.h"

namespace causeway::state {

class Kv {
public:
    Kv() = default;
    Kv(const Kv&) = delete;
    Kv& operator=(const Kv&) = delete;
    virtual ~Kv() = default;

    // Returns false and leaves `value` unspecified when the key is absent.
    virtual bool get(std::string_view key, std::string& value) = 0;

    // Visits the keys in [from, to) in order until the visitor returns false. The views live only
    // during the call. The visitor must not write to this Kv.
    using Visitor = absl::FunctionRef<bool(std::string_view key, std::string_view value)>;
    virtual void scan(std::string_view from, std::string_view to, Visitor visitor) = 0;

    virtual void put(std::string_view key, std::string_view value) = 0;
    // The same for the next row of a line: the key ends in a key_u64, and no row that begins alike
    // has that number or a higher one. Until the next commit, a scan from this row along its line
    // reads no disk, and erasing it leaves nothing to write.
    virtual void append(std::string_view key, std::string_view value) { put(key, value); }
    virtual void erase(std::string_view key) = 0;
    // The same for a value of about `bytes` bytes whose space should come back soon.
    virtual void erase_large(std::string_view key, std::size_t /*bytes*/) { erase(key); }
    // Effect: erases the rows in [from, to). The store does so without looking at them, but every
    // read pays a little for each range until the next flush. Ranges that adjoin count as one.
    virtual void drop(std::string_view from, std::string_view to) {
        std::vector<std::string> keys;
        scan(from, to, [&keys](std::string_view key, std::string_view) {
            keys.emplace_back(key);
            return true;
        });
        for (const std::string& key : keys) {
            erase(key);
        }
    }

    // Effect: the writes since the last commit become one atomic step that also records `applied`.
    virtual void commit(Index applied) = 0;

    enum class Batch : std::uint8_t {
        kLarge,
        kSmall,      // It pays to wait for more before a commit.
        kTransient,  // Rows come and go, so the later the commit, the fewer are written.
    };
    [[nodiscard]] virtual Batch batch() const { return Batch::kLarge; }

    // The index given to the last commit that is part of this table (0: none).
    [[nodiscard]] virtual Index applied() const = 0;
};

}  // namespace causeway::state
