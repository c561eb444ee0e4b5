#pragma once

#include "checker/keys/judgement.h"
#include "checker/keys/levels/happens_before.h"
#include "checker/keys/reads/sources.h"
#include "checker/keys/versions.h"

namespace causalcheck::keys {

/// Judges `no-lost-writes`: every replica that was asked at the end shows a version of some key
/// that is older than one acknowledged write.
Judgement judge_lost_writes(const KeyedHistory& history, const Sources& sources,
                            const HappensBefore& order, const Versions& versions);

/// Judges `convergence`: at the end two replicas show different versions of a key.
Judgement judge_replicas(const KeyedHistory& history);

/// Judges `no-lost-updates`: more updates of a version succeeded than there were of it. An update
/// is a conditional write, or a write of a key that its transaction has read.
Judgement judge_lost_updates(const KeyedHistory& history, const Sources& sources);

}  // namespace causalcheck::keys
