#include "gateway/program/config/bootstrap_file.h"

#include <sys/stat.h>

#include <set>
#include <string_view>
#include <utility>

#include "core/base/secret_file.h"
#include "core/io/text_file.h"
#include "gateway/access/auth/device.h"
#include "gateway/access/auth/product.h"
#include "gateway/program/config/written_json.h"

namespace causeway::root {
namespace {

constexpr std::size_t kBootstrapBytesMax = std::size_t{1} << 20;

class BootstrapReader {
public:
    Result<BootstrapFile> read(const nlohmann::json& json) {
        if (!json.is_object()) {
            return fail("must be an object with the lists products, devices and tokens");
        }
        for (const auto& item : json.items()) {
            if (item.key() != "products" && item.key() != "devices" && item.key() != "tokens") {
                return fail(item.key() + ": unknown key; there are products, devices and tokens");
            }
        }
        for (const auto& [key, add] : {std::pair("products", &BootstrapReader::add_product),
                                       std::pair("devices", &BootstrapReader::add_device),
                                       std::pair("tokens", &BootstrapReader::add_token)}) {
            const nlohmann::json list = json.value(key, nlohmann::json::array());
            if (!list.is_array()) {
                return fail(std::string(key) + ": must be a list");
            }
            for (std::size_t i = 0; i < list.size(); ++i) {
                if (const Result<> added = (this->*add)(list[i]); !added) {
                    return fail(key + ("[" + std::to_string(i) + "]: ") + added.error().message);
                }
            }
        }
        return std::move(file_);
    }

    [[nodiscard]] bool has_secret() const { return has_secret_; }

private:
    Result<> add_name(const std::string& name) {
        return names_.insert(name).second ? Result<>() : fail(name + " is given twice");
    }

    Result<> add_product(const nlohmann::json& json) {
        const auto product = auth::parse_product(json.dump());
        if (!product) {
            return tl::unexpected(product.error());
        }
        has_secret_ = has_secret_ || !product->registration.secrets.empty();
        file_.products.push_back({product->name, json.dump()});
        return add_name("the product " + product->name);
    }

    Result<> add_device(const nlohmann::json& json) {
        const auto device = auth::parse_device(json.dump());
        if (!device) {
            return tl::unexpected(device.error());
        }
        if (!names_.contains("the product " + device->product)) {
            return fail("its product " + device->product + " is not among this file's products");
        }
        has_secret_ = has_secret_ || !device->secrets.empty();
        file_.devices.push_back(json.dump());
        return add_name("the device " + device->key());
    }

    // Effect: `token`, the text itself, is replaced by what a hub keeps of it.
    Result<> hash_token(nlohmann::json& json) {
        constexpr std::size_t kIdAt = std::string_view("cw_").size();
        constexpr std::size_t kSecretAt = kIdAt + access::kTokenIdBytes + 1;
        constexpr std::size_t kBytesMax = 128;
        const std::string text = json["token"].is_string() ? json["token"].get<std::string>() : "";
        if (text.size() < kSecretAt + access::kTokenSecretBytes || text.size() > kBytesMax ||
            !text.starts_with("cw_") || text[kSecretAt - 1] != '_' ||
            !access::is_token_id(text.substr(kIdAt, access::kTokenIdBytes))) {
            return fail(
                "token: must be cw_, 12 hexadecimal digits, _ and 32 to 112 random characters");
        }
        has_secret_ = true;
        json["id"] = text.substr(kIdAt, access::kTokenIdBytes);
        json["sha256"] = access::hash_of(text);
        json.erase("token");
        return {};
    }

    Result<> add_token(const nlohmann::json& given) {
        // A misspelt limit must not leave a token without it.
        static const std::set<std::string> keys{
            "token",       "id",           "sha256",        "role",
            "queues",      "topics",       "subscribe",     "areas",
            "description", "expires_s",    "read_streams",  "write_streams",
            "groups",      "read_shadows", "write_shadows", "call_devices"};
        if (!given.is_object()) {
            return fail("must be an object");
        }
        for (const auto& item : given.items()) {
            if (!keys.contains(item.key())) {
                return fail(item.key() + ": unknown key");
            }
        }
        nlohmann::json json = given;
        if (auto hashed = json.contains("token") ? hash_token(json) : Result<>(); !hashed) {
            return hashed;
        }
        const auto token = access::parse_token(json.dump());
        if (!token) {
            return fail(token.error().message +
                        "; a token has a role, and either token or both id and sha256");
        }
        file_.tokens.push_back(*token);
        return add_name("the token " + token->id);
    }

    BootstrapFile file_;
    std::set<std::string> names_;  // of all items so far, each behind its kind
    bool has_secret_ = false;
};

}  // namespace

Result<BootstrapFile> read_bootstrap_file(const std::string& path) {
    const auto json =
        io::read_text(path, kBootstrapBytesMax).and_then([&path](const std::string& text) {
            return parse_written_json(path, text);
        });
    if (!json) {
        return tl::unexpected(json.error());
    }
    if (!json->repeated_key.empty()) {
        return fail(path + ": " + json->repeated_key + ": is given twice");
    }
    BootstrapReader reader;
    auto file = reader.read(json->value);
    if (!file) {
        return fail(path + ": " + file.error().message);
    }
    struct stat status{};
    if (reader.has_secret() && ::stat(path.c_str(), &status) == 0) {
        if (const std::string fault = secret_file_fault(path, status.st_mode, status.st_uid);
            !fault.empty()) {
            return fail(path + ": " + fault);
        }
    }
    return file;
}

}  // namespace causeway::root
