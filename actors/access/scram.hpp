// The server's side of SCRAM-SHA-256 and SCRAM-SHA-512, for tokens. Sources: RFC 5802, RFC 7677.
//
// A salt depends on the user's name alone. Every node thus answers alike for users that exist and
// users that do not, and a token's 256 random bits need no protection from precomputation.
#pragma once

#include "actors/access/secrets.hpp"
#include "actors/rules/access/users.hpp"

namespace waybill {

enum class scram_mechanism : std::uint8_t { sha_256, sha_512 };
inline constexpr std::array<std::string_view, 2> scram_mechanism_names{"SCRAM-SHA-256",
                                                                       "SCRAM-SHA-512"};
[[nodiscard]] std::optional<scram_mechanism> scram_mechanism_named(std::string_view name);

/// Gives the user's record of this token its verifiers, if it lacks them. That takes milliseconds.
void add_scram_verifiers(user& to, const secret& token);

/// One login. Channel binding is not offered.
class scram_exchange {
public:
  /// @param client_first the client's first message @errors `not_allowed`: it is malformed
  [[nodiscard]] static result<scram_exchange> begin(scram_mechanism mechanism,
                                                    std::string_view client_first);
  [[nodiscard]] const std::string& user_name() const { return user_name_; }
  [[nodiscard]] const std::string& server_first() const { return server_first_; }

  /// Call once. @errors `not_allowed`: the message is malformed, or of another exchange
  [[nodiscard]] result<void> read_proof(std::string_view client_final);
  /// The token that the client has proved to know; null: none. It points into the table.
  [[nodiscard]] const user_token* proved_token(const user_table& users) const;
  /// Proves to the client that the node knows this token.
  [[nodiscard]] std::string server_final(const user_token& proved) const;

private:
  scram_mechanism mechanism_{};
  std::string user_name_, gs2_header_, nonce_, server_first_;
  std::string transcript_; ///< the RFC's AuthMessage
  std::string proof_;
};

} // namespace waybill
