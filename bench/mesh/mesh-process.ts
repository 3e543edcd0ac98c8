/** Runs one mesh under the test clock, which needs a process of its own. The argument is a MeshPlan as JSON. */
import { Mesh } from '../../integration/support/mesh/mesh.js'
import { Meter } from './meter.js'
import { measurePingBytes } from './pings.js'
import { showProgress } from './progress.js'
import { Scenario } from './scenario.js'
import type { MeshMessage, MeshPlan } from './api.js'

// A channel for messages would keep the process from being idle, so test time would stand still.
const send = (message: MeshMessage, onSent?: () => void): void => { process.stdout.write(`${JSON.stringify(message)}\n`, onSent) }

// Unlike the default action, an exit deletes the directory of the mesh.
for (const signal of ['SIGINT', 'SIGTERM'] as const) process.on(signal, () => { process.exit(130) })

const plan = JSON.parse(process.argv[2]) as MeshPlan
const mesh = await Mesh.create()
if (!plan.pings) mesh.imitatePings()
const meter = new Meter(mesh.clock, plan.pings ? 0 : await measurePingBytes(mesh))
const say = (progress: string): void => { send({ progress }) }
showProgress(mesh, meter, say)
send({ result: await new Scenario(mesh, meter, plan, say).run() }, () => { process.exit(0) })
