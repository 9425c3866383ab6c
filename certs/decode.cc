#include "certs/decode.h"

#include <openssl/err.h>
#include <openssl/pkcs12.h>
#include <openssl/pkcs7.h>

#include <algorithm>
#include <cctype>
#include <optional>
#include <string_view>
#include <utility>

#include "certs/openssl.h"
#include "core/base/digits.h"
#include "core/base/encoding.h"
#include "core/base/text.h"

namespace causeway::certs {
namespace {

constexpr std::string_view kPemBegin = "-----BEGIN ";
constexpr std::string_view kPemDashes = "-----";

template <auto Decode, auto Free>
bool decodes_as(std::string_view der) {
    const auto* at = reinterpret_cast<const unsigned char*>(der.data());
    auto* object = Decode(nullptr, &at, static_cast<long>(der.size()));
    const bool decoded = object != nullptr;
    Free(object);
    ERR_clear_error();
    return decoded;
}

// A SEQUENCE with a length in the long or the indefinite form. No UTF-8 begins like this.
bool begins_as_der(std::string_view bytes) {
    return bytes.size() >= 2 && bytes[0] == 0x30 && static_cast<unsigned char>(bytes[1]) >= 0x80 &&
           static_cast<unsigned char>(bytes[1]) <= 0x84;
}

// The size of the SEQUENCE that `bytes` begin with; 0: it is cut off, or has no definite length.
std::size_t der_size(std::string_view bytes) {
    const std::size_t head = 2 + (static_cast<unsigned char>(bytes[1]) & 0x7FU);
    const std::size_t size = from_big_endian(bytes.substr(2, head - 2));
    return size != 0 && head + size <= bytes.size() ? head + size : 0;
}

bool is_binary(char byte) {
    constexpr std::string_view kInText = "\t\n\v\f\r\x1A";  // DOS ends a text with the last one
    return static_cast<unsigned char>(byte) < 0x20 && kInText.find(byte) == std::string_view::npos;
}

// Whether a line is left of a PEM block that has lost its first line.
bool is_rest_of_pem(std::string_view line) {
    constexpr std::size_t kLineBytes = 64;
    const auto is_base64 = [](unsigned char c) {
        return std::isalnum(c) != 0 || c == '+' || c == '/';
    };
    return line.starts_with("-----END ") ||
           (line.starts_with("MI") && line.size() >= kLineBytes &&
            std::ranges::all_of(line.substr(0, kLineBytes), is_base64));
}

std::optional<std::string> decode_pem_body(std::string_view body) {
    std::string digits;
    digits.reserve(body.size());
    std::ranges::copy_if(body, std::back_inserter(digits),
                         [](unsigned char c) { return std::isspace(c) == 0; });
    std::string der;
    if (!decode_base64(digits, der) || !begins_as_der(der) || der_size(der) != der.size()) {
        return std::nullopt;
    }
    return der;
}

// Reads one file from its beginning to its end.
class ObjectScanner {
public:
    ObjectScanner(std::string_view bytes, ObjectKind kind, const std::string& path)
        : bytes_(bytes), kind_(kind), path_(path) {}

    Result<std::vector<EncodedObject>> scan() {
        while (at_ < bytes_.size()) {
            const std::string_view rest = bytes_.substr(at_);
            Result<std::size_t> taken = rest.size() - without_mark(rest).size();
            if (std::isspace(static_cast<unsigned char>(rest.front())) != 0) {
                taken = 1;
            } else if (*taken == 0) {
                taken = rest.starts_with(kPemBegin) ? take_pem(rest)
                        : begins_as_der(rest)       ? take_der(rest)
                                                    : take_text(rest);
            }
            if (!taken) {
                return fail("cannot be read at " + place() + ": " + taken.error().message);
            }
            line_ += static_cast<std::size_t>(std::ranges::count(rest.substr(0, *taken), '\n'));
            at_ += *taken;
        }
        if (found_.empty()) {
            return fail(std::string("has no ") + noun() + " in PEM or DER, in its " +
                        std::to_string(bytes_.size()) + " bytes");
        }
        return std::move(found_);
    }

private:
    [[nodiscard]] bool wants_lists() const { return kind_ == ObjectKind::kRevocationList; }
    [[nodiscard]] const char* noun() const {
        return wants_lists() ? "revocation list" : "certificate";
    }
    [[nodiscard]] std::string place() const {
        return binary_ ? "byte " + std::to_string(at_) : "line " + std::to_string(line_);
    }
    [[nodiscard]] auto is_pkcs7(const char* form) const {
        return fail(std::string("this is PKCS#7; convert it with: openssl pkcs7 -inform ") + form +
                    " -in " + path_ + " -print_certs -out converted.pem");
    }

    // These three return how many bytes of `rest` they have taken.
    Result<std::size_t> take_pem(std::string_view rest) {
        const std::size_t label_end = rest.find(kPemDashes, kPemBegin.size());
        const std::string label(rest.substr(kPemBegin.size(), label_end - kPemBegin.size()));
        constexpr std::size_t kLabelBytesMax = 64;
        if (label_end == std::string_view::npos || label.size() > kLabelBytesMax ||
            std::ranges::any_of(label, [](unsigned char c) { return std::isprint(c) == 0; })) {
            return fail("the first line of this PEM block is damaged; copy the file again");
        }
        const std::size_t body = label_end + kPemDashes.size();
        const std::size_t end = rest.find(kPemDashes, body);
        const std::string last_line = "-----END " + label + "-----";
        if (end == std::string_view::npos || !rest.substr(end).starts_with(last_line)) {
            return fail("this PEM block is cut off; copy the file again");
        }
        const bool is_list = label == "X509 CRL";
        const bool is_certificate = label == "CERTIFICATE" || label == "X509 CERTIFICATE";
        if (wants_lists() ? is_list : is_certificate) {
            auto der = decode_pem_body(rest.substr(body, end - body));
            if (!der) {
                return fail("this PEM block is damaged; copy the file again");
            }
            found_.push_back({std::move(*der), place(), true});
        } else if (label == "PKCS7") {
            return is_pkcs7("PEM");
        } else if (!is_list && !is_certificate && !label.ends_with(" KEY") &&
                   !label.ends_with("PARAMETERS") && !label.ends_with(" REQUEST")) {
            return fail("a PEM block of the kind " + label + " is no " + noun() +
                        (label == "TRUSTED CERTIFICATE" ? "; convert it with: openssl x509 -in " +
                                                              path_ + " -out converted.pem"
                                                        : "; take it out"));
        }
        return end + last_line.size();
    }

    Result<std::size_t> take_der(std::string_view rest) {
        binary_ = true;
        const std::string_view der = rest.substr(0, der_size(rest));
        const bool is_certificate = decodes_as<d2i_X509, X509_free>(der);
        if (!is_certificate && decodes_as<d2i_PKCS12, PKCS12_free>(rest)) {
            return fail("this is PKCS#12; convert it with: openssl pkcs12 -in " + path_ +
                        " -nokeys -out converted.pem");
        }
        if (!is_certificate && decodes_as<d2i_PKCS7, PKCS7_free>(rest)) {
            return is_pkcs7("DER");
        }
        if (der.empty()) {
            return fail("this DER is cut off; copy the file again");
        }
        // The caller refuses a list that it cannot parse, so a long one is parsed only once.
        if (is_certificate != wants_lists()) {
            found_.push_back({std::string(der), place(), false});
        } else if (!is_certificate && !decodes_as<d2i_X509_CRL, X509_CRL_free>(der)) {
            return fail("this DER is no certificate");
        }
        return der.size();
    }

    Result<std::size_t> take_text(std::string_view rest) {
        const std::string_view line = rest.substr(0, rest.find('\n'));
        if (const auto* binary = std::ranges::find_if(line, is_binary); binary != line.end()) {
            return fail("byte " +
                        std::to_string(at_ + static_cast<std::size_t>(binary - line.begin())) +
                        " of the file is neither text, PEM nor DER; copy the file again");
        }
        if (is_rest_of_pem(line)) {
            return fail("this is base64 without a line -----BEGIN before it; copy the file again");
        }
        return line.size();
    }

    std::string_view bytes_;
    ObjectKind kind_;
    const std::string& path_;
    std::size_t at_ = 0;
    std::size_t line_ = 1;
    bool binary_ = false;  // lines cannot be counted any more
    std::vector<EncodedObject> found_;
};

}  // namespace

Result<std::vector<EncodedObject>> decode_objects(std::string bytes, ObjectKind kind,
                                                  const std::string& path) {
    const auto text = begins_as_der(bytes) ? std::move(bytes) : decode_text(std::move(bytes));
    if (!text) {
        return fail("cannot be read: " + text.error().message);
    }
    return ObjectScanner(*text, kind, path).scan();
}

std::string why_no_key(const std::string& bytes, const std::string& path) {
    if (decodes_as<d2i_PKCS12, PKCS12_free>(bytes)) {
        return "is PKCS#12; convert it with: openssl pkcs12 -in " + path +
               " -nocerts -noenc -out converted.key";
    }
    if (bytes.find("ENCRYPTED") != std::string::npos ||
        decodes_as<d2i_X509_SIG, X509_SIG_free>(bytes)) {
        return "is encrypted; convert it with: openssl pkey -in " + path + " -out converted.key";
    }
    return "is not an unencrypted PEM private key";
}

}  // namespace causeway::certs
