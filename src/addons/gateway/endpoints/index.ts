import { configEndpoints } from './config.js'
import { cronEndpoints } from './cron.js'
import { eventEndpoints } from './events.js'
import { kvEndpoints } from './kv.js'
import { lockEndpoints } from './locks.js'
import { memberEndpoints } from './members.js'
import { poolEndpoints } from './pools.js'
import { queueEndpoints } from './queues.js'
import { quotaEndpoints } from './quota.js'
import { statusEndpoints } from './status.js'
import { tokenEndpoints } from './tokens.js'
import { txnEndpoints } from './txn.js'
import { watchEndpoints } from './watch.js'
import type { Endpoint } from '../endpoint.js'

/** All endpoints, in the order in which the description of the API lists them. */
export const endpoints: readonly Endpoint[] = [
  ...kvEndpoints, ...txnEndpoints, ...watchEndpoints, ...lockEndpoints, ...queueEndpoints, ...cronEndpoints, ...configEndpoints,
  ...eventEndpoints, ...statusEndpoints, ...memberEndpoints, ...quotaEndpoints, ...tokenEndpoints, ...poolEndpoints
]
