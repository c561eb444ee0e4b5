#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "harness/support/result.h"

namespace causalcheck {

// Passwords in a backend's address or command. They are taken out where the text enters the
// program and put back where it is used, so that everything in between handles only placeholders
// such as ${CAUSALCHECK_SECRET}. docs/reference/failures.md lists what counts as a secret.

/// `spec` with a placeholder for each secret. The same spec with other passwords gives the same
/// text, and a text that has placeholders already stays as it is.
[[nodiscard]] std::string mask_secrets(std::string_view spec);

/// The same, and this process remembers the secrets for `reveal_secrets` and `scrub_secrets`.
[[nodiscard]] std::string hide_secrets(std::string_view spec);

/// The same for the value of the environment variable `name`. The whole value is a secret if the
/// name says so.
[[nodiscard]] std::string hide_variable(std::string_view name, std::string_view value);

/// `text` with the secret for each placeholder: the one that this process hid, or else the value of
/// the environment variable that the placeholder names.
/// Errors: kRejected when there is neither, with how to supply it.
[[nodiscard]] Result<std::string> reveal_secrets(std::string_view text);

/// Remembers, for `scrub_secrets`, the secrets in a shell script that is run as it stands. They may
/// also be in configuration text or SQL that the script passes on.
void learn_secrets(std::string_view script);

/// The same for one secret.
void learn_secret(std::string secret);

/// A shell script with *** for its secrets.
[[nodiscard]] std::string scrub_script(std::string_view script);

/// The secrets that this process knows or has in its environment, the longest first. Each line of a
/// secret counts as one too.
[[nodiscard]] std::vector<std::string> known_secrets();

/// For output of other programs: `text` with *** for every secret that this process knows or has in
/// its environment, and for whatever looks like one.
[[nodiscard]] std::string scrub_secrets(std::string_view text);
/// The same for one of many texts, with what `known_secrets` has returned.
[[nodiscard]] std::string scrub_secrets_with(std::string_view text,
                                             const std::vector<std::string>& known);

/// Whether a backend of this scheme, such as "exec", has a shell command for its address.
[[nodiscard]] bool takes_command(std::string_view scheme);

}  // namespace causalcheck
