# shellcheck shell=bash
# The suites that `run.sh --ci` runs only if one of their paths has changed. tidy/select_suites.sh reads this table.
#
#   suite EXPRESSION PATH...
#
# EXPRESSION matches CTest names. It begins with a folder that `run.sh --release` tests, and matches no test of another row.
# It has no parentheses, because CTest accepts only nine pairs in all.
# The paths are the suite's own files, and the library or page that it tests. The node as a whole is not listed: nearly
# every commit changes it. Quote a wildcard, so that it also matches a deleted file.
set -euo pipefail

suite 'package\.lives$' tests/package/{package_test,usage}.sh config/{package.sh,packaging,'overwatch.*'}
suite 'package\.wrapped$' tests/package/wrapped_test.py config/{package.sh,packaging} \
  http/clients/python/{pyproject.toml,overwatch/testing.py} http/clients/typescript/{package.json,src/testing.ts}

python=(http/clients/python/overwatch tests/clients/python/{run,support}.py)
suite 'clients\.python_long$' "${python[@]}" README.md docs 'examples/*.py' \
  tests/clients/python/test_{endings_property,entity_examples,manual_steps,offline,retries_property}.py
suite 'clients\.python_frameworks$' "${python[@]}" tests/clients/python/{frameworks,test_values.py,test_connections.py} \
  tests/clients/outbox_scenarios.json
suite 'clients\.python_django_tasks$' "${python[@]}" tests/clients/python/django_tasks tests/support/conda.sh
suite 'clients\.python_middleware$' "${python[@]}" tests/clients/python/middleware tests/support/conda.sh README.md docs

typescript=(http/clients/typescript/{src,'*.json'} tests/clients/typescript/{run.sh,support.mjs})
suite 'clients\.typescript\.tools$' "${typescript[@]}" docs/{migrating,entities}.md \
  tests/clients/typescript/{tools,tools.test.mjs,postgres.mjs,step_examples.mjs}
suite 'clients\.typescript\.guide$' "${typescript[@]}" docs/guide-typescript.md examples/typescript_service tests/docs/run_page.py
suite 'clients\.typescript\.git$' "${typescript[@]}" docs/install.md tests/clients/typescript/{pnpm,git.test.mjs}
suite 'clients\.typescript\.orders$' "${typescript[@]}" http/clients/python/overwatch tests/clients/scenario/{'orders.*',deployment.mjs}
suite 'clients\.typescript\.replay$' "${typescript[@]}" tests/clients/typescript/{replay.test,programs}.mjs
suite 'clients\.typescript\.settling$' "${typescript[@]}" tests/clients/typescript/settling.test.mjs docs/typescript.md

page=(http/page tests/page/{page_test.sh,package-lock.json,{serve,shop,site}.mjs} tests/openapi/node_process.mjs)
for name in day jobs task_views forms status_views delivery receivers routing orders; do
  suite "page\\.$name\$" "${page[@]}" "tests/page/${name}_test.mjs"
done
suite 'page\.looks$' "${page[@]}" tests/page/{looks_test,views}.mjs
suite 'page\.sysadmin$' "${page[@]}" tests/page/{sysadmin_test,week}.mjs
suite 'page\.many_monitors$' "${page[@]}" tests/page/{many_monitors_test,week}.mjs
suite 'page\.public_status$' "${page[@]}" tests/page/public_status_test.mjs http/status

suite 'scenarios\.sysadmin$' tests/scenarios/{sysadmin,waiting}.py tests/cluster/home_node.py runtime/monitoring/{monitors,notify}
suite 'scenarios\.van$' tests/scenarios/{edge_nodes,fleet,waiting}.py {actors,runtime}/edge
suite 'scenarios\.upkeep$' tests/scenarios/{edge_nodes,fleet,waiting}.py {actors,runtime}/edge
suite 'scenarios\.server_rollouts$' tests/scenarios/{server_rollouts,fleet,waiting}.py actors/rollouts
suite 'cluster\.original_system$' tests/cluster/original_system_test.py tests/clients/python/support.py http/compat
suite 'cluster\.large_values$' tests/cluster/large_values_test.py tests/clients/python/support.py runtime/storage

# These show that the simulations and the models still find faults.
for name in Finds RunsDoWhatTheyAreFor SeedsReplayExactly; do
  suite "simulation\\.[A-Za-z]*\\.$name" 'tests/simulation/*pp' actors/{scheduling,state}
done
suite 'actors\.Planted/' tests/actors/health/{delivery_rule_test.cpp,'*.hpp'}

suite 'simulation\.RolloutSimulationTest\.LimitsHold' 'tests/simulation/*pp' actors/rollouts
suite 'series\.SeriesStoreTest\.TwoYears' tests/monitoring/series/series_store_test.cpp runtime/monitoring/series
for name in LargeTest ManyFilesTest; do
  suite "backup\\.$name" tests/tasks/backup/{large_test.cpp,'backup_fixture.*'} runtime/tasks/backup
done
suite 'cli\.ManualTest\.TheExamplesOfTheHelp' tests/cli/manual_test.cpp runtime/cli runtime/importers
suite 'cli\.UsageTest\.EachCommand' tests/cli/usage_test.cpp runtime/cli runtime/importers
suite 'storage\.DiskShareTest' tests/storage/disk_share_test.cpp runtime/storage
suite 'storage\.Payloads/FullDiskRecoveryTest' tests/storage/full_disk_recovery_test.cpp runtime/storage
for name in DiskUse ReadersAndBackups; do
  suite "storage\\.SharedValuesTest\\.$name" tests/storage/{shared_values_test.cpp,large_tasks.hpp} runtime/storage
done
