# Copy this into your repository. Then, in .gitlab-ci.yml:
#
#   include:
#     - local: causalcheck.yml
#   variables:
#     CAUSALCHECK_ARCHIVE: tools/causalcheck.tar.gz   # a path or an address; without it, causalcheck is in PATH
#     CAUSALCHECK_BACKEND: exec:node my_adapter.js
#     CAUSALCHECK_TIME: 10m                           # 60s without it
#     CAUSALCHECK_FLAGS: --faults light
.causalcheck:
  stage: test
  before_script:
    - |
      if [ -n "${CAUSALCHECK_ARCHIVE:-}" ]; then
        unpacked=$(mktemp -d)
        case $CAUSALCHECK_ARCHIVE in
          *://*) curl -fsSL "$CAUSALCHECK_ARCHIVE" | tar -xzf - -C "$unpacked" ;;
          *) tar -xzf "$CAUSALCHECK_ARCHIVE" -C "$unpacked" ;;
        esac
        export PATH="$unpacked/causalcheck/bin:$PATH"
      fi

causalcheck-fuzz:
  extends: .causalcheck
  parallel: 4
  script:
    # --every-interleaving takes no seed.
    - |
      case ${CAUSALCHECK_FLAGS:-} in
        *--every-interleaving*) seed= ;;
        *) seed="--seed ${CI_PIPELINE_IID}00000000" ;;
      esac
    # Exit code 2: what one shard did not exercise another one may have.
    - >
      causalcheck fuzz "${CAUSALCHECK_BACKEND:?name what to fuzz}" $seed
      --time "${CAUSALCHECK_TIME:-60s}" --shard "${CI_NODE_INDEX:-1}/$CI_NODE_TOTAL"
      --out "causalcheck-out/shards/${CI_NODE_INDEX:-1}" ${CAUSALCHECK_FLAGS:-} || [ $? -eq 2 ]
  artifacts:
    when: always
    paths: [causalcheck-out]

causalcheck-verdict:
  extends: .causalcheck
  needs: [causalcheck-fuzz]
  when: always
  script:
    - causalcheck merge causalcheck-out/shards --out causalcheck-out
  artifacts:
    when: always
    paths: [causalcheck-out]
    reports:
      junit: causalcheck-out/junit.xml
