package io.quorate.deploy.tidy;

import java.util.List;

/** Limits the length of Java files. A file should have one responsibility, and a long file has several. */
record FileLength(int max, int maxOfTests) implements Check {
    @Override
    public List<Finding> findings(List<SourceFile> files) {
        return files.stream()
                .filter(SourceFile::isJava)
                .filter(file -> file.lines().size() > limit(file))
                .map(file -> file.finding(
                        1, file.lines().size() + " lines; expected at most " + limit(file) + ": split the file"))
                .toList();
    }

    private int limit(SourceFile file) {
        return file.isTest() ? maxOfTests : max;
    }
}
