#pragma once

#include <string>

#include "harness/backend.h"

namespace causalcheck {

class FailsOver;
class KeyValueStore;
class Laggable;
class Linked;
class ObjectStore;
class OffersApi;
class OverlapCounter;
class OwnsFolder;
class OwnsServers;
class PrefixesKeys;
class Proxied;
class ReadsWholeLogs;
class ReportsCrashes;
class RunsRemotely;
class Simulated;
class StoreBacked;

/// The optional capabilities of a backend, null where it lacks them. Valid as long as it lives.
struct FaultPowers {
  Crashable* crash = nullptr;
  PowerLosable* power = nullptr;
  Pausable* pause = nullptr;
  Partitionable* partition = nullptr;
  Laggable* lag = nullptr;
  StoreBacked* store = nullptr;
  Linked* links = nullptr;
  Proxied* proxied = nullptr;  // of backends on threads only: a network takes real time
  BackendDeclaration declared{};
  const ReportsCrashes* reports_crashes = nullptr;
  const OwnsServers* servers = nullptr;
  ReadsWholeLogs* whole_logs = nullptr;
  /// Of a backend that switches clients around the calls of a store that it wraps.
  const OverlapCounter* overlaps = nullptr;
  OwnsFolder* folder = nullptr;
  FailsOver* failover = nullptr;  // of several nodes or a cluster file, where time passes
  /// If not empty, why partitions are refused: cutting off clients alone would mislead.
  std::string no_partitions{};
  Simulated* simulation = nullptr;
  const PrefixesKeys* keys = nullptr;
  OffersApi* api = nullptr;
  /// If not empty, why this machine cannot watch the files of a cluster.
  std::string no_disk_faults{};
  RunsRemotely* remote = nullptr;
};

/// A backend whose capabilities depend on its settings, or on what it wraps.
class LendsFaultPowers {
 public:
  virtual ~LendsFaultPowers() = default;
  /// `own` has the interfaces that the backend derives from. The answer may have more, or fewer.
  [[nodiscard]] virtual FaultPowers fault_powers(FaultPowers own) = 0;
};

/// What `backend` hands over, or else the interfaces that it derives from.
[[nodiscard]] FaultPowers powers_of(Backend& backend);

/// `own`, and where it lacks a capability the interface that `store` derives from.
[[nodiscard]] FaultPowers with_powers_of(KeyValueStore& store, FaultPowers own);
[[nodiscard]] FaultPowers with_powers_of(ObjectStore& store, FaultPowers own);

}  // namespace causalcheck
