// Node prints the warnings of a process past Vitest. Through the console they belong to a test, and appear only if its file fails.
// Files share their process, so this also replaces the listener of the file before.
process.removeAllListeners('warning')
process.on('warning', warning => { console.warn(`${'code' in warning ? `[${String(warning.code)}] ` : ''}${warning.name}: ${warning.message}`) })
