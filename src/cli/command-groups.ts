import type { CommandName } from './args.js'

/** The headings of the help with their commands, the everyday ones first. Every command belongs to exactly one heading. */
export const COMMAND_GROUPS: Readonly<Record<string, readonly CommandName[]>> = {
  'Run and check nodes': ['dev', 'start', 'status', 'members', 'ready', 'safe-to-stop', 'keygen', 'id'],
  'Read and write keys': ['get', 'set', 'del', 'keys', 'watch', 'increment', 'txn', 'import', 'export'],
  'Hold locks and elect leaders': ['lock', 'lock ls', 'election run', 'election leader'],
  'Schedule jobs': [
    'cron add', 'cron run', 'cron ls', 'cron history', 'cron trigger', 'cron update', 'cron pause', 'cron resume', 'cron rewind', 'cron rm'
  ],
  'Use queues': [
    'queue push', 'queue push-many', 'queue work', 'queue ls', 'queue length', 'queue peek', 'queue list', 'queue get', 'queue result'
  ],
  'Manage queues': [
    'queue pause', 'queue resume', 'queue limits', 'queue keep', 'queue keep-dead', 'queue promote', 'queue retry', 'queue redrive',
    'queue discard', 'queue remove', 'queue purge', 'queue delete'
  ],
  'Use leases': ['lease grant', 'lease renew', 'lease revoke', 'lease show', 'lease ls'],
  'Change members': ['member ls', 'member add', 'member promote', 'member demote', 'member replace', 'member remove', 'leave', 'transfer'],
  'Set rights and quotas': ['policy', 'authorize', 'deauthorize', 'role', 'quota'],
  'Back up and restore': ['backup', 'backup ls', 'backup verify', 'backup choose', 'restore'],
  'Manage pools': ['pool status', 'pool ls', 'pool create', 'pool rm', 'pool drain', 'pool backup', 'pool restore', 'pool recover'],
  'Check, repair and erase data': ['verify', 'inspect', 'compact', 'recover', 'cancel-merge', 'migrate', 'drop-data', 'destroy'],
  'Set up the shell': ['completion']
}
