import type { PoolWorkFunction } from '../../../../src/index.js'

/** Returns a function that consumes a tenant's queue and runs its cron job. Both write down which node did the work. */
export function tenantWork (node: string): PoolWorkFunction {
  return async (tenant, _name, signal) => {
    await tenant.cron.add({ name: 'tick', schedule: '* * * * * *', delivery: 'at-most-once' }, { ifExists: 'update', signal })
    await tenant.cron.run('tick', async () => { await tenant.set('ticked', node) }, { ttl: 3_000, signal })
    await tenant.queue('mail').consume(async ({ value }) => { await tenant.set(`done/${Buffer.from(value).toString()}`, node) }, {
      signal, visibility: 3_000
    })
  }
}
