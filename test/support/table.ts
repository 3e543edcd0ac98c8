/** Formats a table as text. Columns with numbers are aligned to the right. */
export function table (header: readonly string[], rows: ReadonlyArray<readonly string[]>): string {
  const widths = header.map((title, i) => Math.max(title.length, ...rows.map(row => row[i]?.length ?? 0)))
  const line = (cells: readonly string[], align: (cell: string, width: number, column: number) => string): string =>
    cells.map((cell, i) => align(cell, widths[i] ?? 0, i)).join('  ').trimEnd()
  const numeric = header.map((_, i) => rows.every(row => /^([-–]|n\/a|[<>≥≤]?[\d.,]+.*)?$/.test(row[i] ?? '')))
  const align = (cell: string, width: number, column: number): string =>
    numeric[column] === true ? cell.padStart(width) : cell.padEnd(width)
  return [line(header, align), widths.map(width => '─'.repeat(width)).join('  '), ...rows.map(row => line(row, align))].join('\n')
}

/** Formats 1234567 as 1,234,567. Numbers below 100 keep one or two decimals. */
export function figure (value: number): string {
  if (!Number.isFinite(value)) return 'n/a'
  return value.toLocaleString('en-US', { maximumFractionDigits: value < 10 ? 2 : value < 100 ? 1 : 0 })
}

export const ms = (value: number): string => `${figure(value)} ms`

/** Nearest-rank percentile of sorted values. `part` is between 0 and 1. */
export function percentile (sorted: readonly number[], part: number): number {
  return sorted[Math.max(0, Math.ceil(sorted.length * part) - 1)] ?? NaN
}
