package io.quorate.client.output;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.UnaryOperator;

/**
 * Lays out a text table. Each column is as wide as its widest cell, columns are two spaces apart, and numeric columns
 * are right-aligned.
 */
public final class TextTable {
    private static final String GAP = "  ";

    private final List<String> headings;
    private final Set<String> rightAligned;
    private final List<List<Cell>> rows = new ArrayList<>();

    public TextTable(List<String> headings, Set<String> rightAligned) {
        this.headings = List.copyOf(headings);
        this.rightAligned = Set.copyOf(rightAligned);
    }

    /**
     * One cell of the table.
     *
     * @param emphasis wraps the text in escape sequences, which do not count towards the column width
     */
    public record Cell(String text, UnaryOperator<String> emphasis) {
        public Cell(String text) {
            this(text, plain -> plain);
        }
    }

    /**
     * Adds a row.
     *
     * @param cells one cell for each heading
     */
    public void add(List<Cell> cells) {
        rows.add(List.copyOf(cells));
    }

    /** Returns the table. Each line ends with a line feed and has no trailing spaces. */
    public String render() {
        StringBuilder text = new StringBuilder();
        appendRow(text, headings.stream().map(Cell::new).toList());
        rows.forEach(row -> appendRow(text, row));
        return text.toString();
    }

    private void appendRow(StringBuilder text, List<Cell> row) {
        StringBuilder line = new StringBuilder();
        for (int column = 0; column < row.size(); column++) {
            Cell cell = row.get(column);
            String padding = " ".repeat(width(column) - cell.text().length());
            String emphasised = cell.emphasis().apply(cell.text());
            boolean isRight = rightAligned.contains(headings.get(column));
            line.append(column == 0 ? "" : GAP).append(isRight ? padding + emphasised : emphasised + padding);
        }
        text.append(line.toString().stripTrailing()).append('\n');
    }

    private int width(int column) {
        return rows.stream()
                .mapToInt(row -> row.get(column).text().length())
                .reduce(headings.get(column).length(), Math::max);
    }
}
