// SPDX-License-Identifier: Apache-2.0
// Gives each cell the heading of its column. On a phone, manual.css then stacks the cells of a row.
for (const table of document.querySelectorAll("table")) {
    const headings = [...table.rows[0].cells].map((cell) => cell.textContent ?? "");
    for (const cell of table.querySelectorAll("td")) {
        cell.dataset.column = headings[cell.cellIndex];
    }
}
