package io.quorate.agent.postgres.fitness;

import io.quorate.agent.core.observation.Defect;
import java.util.List;

/**
 * A file of the installation that the data or the configuration needs.
 *
 * @param subject the name of the file without the parts that differ between hosts
 * @param candidates the paths that PostgreSQL tries, in its order
 */
record NeededFile(boolean isLibrary, String subject, List<String> candidates) {

    static NeededFile library(String name, List<String> candidates) {
        return new NeededFile(true, name.replaceAll("^\\$libdir/|\\.so$", ""), candidates);
    }

    Defect.Key key() {
        return new Defect.Key(Defect.Kind.LIBRARY, subject);
    }
}
