#include "gateway/access/auth/repeated_key.h"

#include <cstddef>
#include <set>
#include <utility>
#include <vector>

#include <nlohmann/json.hpp>

namespace causeway::auth {
namespace {

using Json = nlohmann::json;

constexpr std::size_t kDepthMax = 64;  // no JSON of ours is so deep

// Told of every value and key in their order; false ends it.
class KeyWatch final : public nlohmann::json_sax<Json> {
public:
    std::string take() { return std::move(repeated_); }

    bool null() override { return value(); }
    bool boolean(bool) override { return value(); }
    bool number_integer(number_integer_t) override { return value(); }
    bool number_unsigned(number_unsigned_t) override { return value(); }
    bool number_float(number_float_t, const string_t&) override { return value(); }
    bool string(string_t&) override { return value(); }
    bool binary(binary_t&) override { return value(); }
    bool start_object(std::size_t) override { return open(false); }
    bool start_array(std::size_t) override { return open(true); }
    bool end_object() override { return close(); }
    bool end_array() override { return close(); }
    bool key(string_t& name) override {
        Open& object = open_.back();
        object.key = name;
        if (object.keys.insert(name).second) {
            return true;
        }
        repeated_ = path();
        return false;
    }
    bool parse_error(std::size_t, const std::string&, const Json::exception&) override {
        return false;
    }

private:
    struct Open {
        bool array = false;
        std::size_t index = 0;  // of the value that comes
        std::string key;
        std::set<std::string> keys;
    };

    bool value() {
        if (!open_.empty()) {
            ++open_.back().index;
        }
        return true;
    }
    bool open(bool array) {
        open_.push_back({array, 0, {}, {}});
        return open_.size() <= kDepthMax;
    }
    bool close() {
        open_.pop_back();
        return value();
    }
    [[nodiscard]] std::string path() const {
        std::string path;
        for (const Open& one : open_) {
            path += one.array ? "[" + std::to_string(one.index) + "]"
                              : (path.empty() ? "" : ".") + one.key;
        }
        return path;
    }

    std::vector<Open> open_;
    std::string repeated_;
};

}  // namespace

std::string repeated_key(std::string_view json) {
    KeyWatch watch;
    static_cast<void>(Json::sax_parse(json, &watch));
    return watch.take();
}

}  // namespace causeway::auth
