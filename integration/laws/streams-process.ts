// The laws of event logs, configurations, watches, mirrors and topics.
import * as fc from 'fast-check'
import { CONFIG_STEPS } from './streams/configurations.js'
import { LOG_STEPS } from './streams/event-logs.js'
import { FAULTS } from './streams/faults.js'
import { Ledger, PROGRAMS } from './streams/ledger.js'
import { TOPIC_STEPS } from './streams/topics.js'
import { KEY_STEPS } from './streams/watches.js'
import { runLaws } from './support/run-laws.js'
import { often, step } from './support/steps.js'

await runLaws({
  seeds: 3,
  setting: fc.record({
    members: fc.constantFrom(1, 1, 3),
    retain: fc.constantFrom(1, 5, 30, Infinity),
    history: fc.constantFrom(undefined, 1, 3, Infinity)
  }),
  layout: ({ members }) => ({ members, programs: PROGRAMS }),
  begin: (_world, setting) => new Ledger(setting),
  maxSteps: 120,
  steps: [
    ...LOG_STEPS, ...CONFIG_STEPS, ...KEY_STEPS, ...TOPIC_STEPS, ...FAULTS,
    ...often(4, step('catch up', fc.nat(), async (ledger: Ledger, _world, nth) => { await ledger.catchUp(nth) }, ({ readers }) => readers.size > 0))
  ],
  end: async ledger => { await ledger.closeReaders() },
  close: ledger => { ledger.abort() }
})
