<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>shop</groupId><artifactId>plugins</artifactId><version>1</version>
  <properties>
    <maven.compiler.release>17</maven.compiler.release>
    <project.build.sourceEncoding>UTF-8</project.build.sourceEncoding>
  </properties>
  <dependencies>
    <!-- The interfaces, with Kafka 4.4's jars and Jackson. On Kafka, the broker provides them all. -->
    <dependency>
      <groupId>kassay</groupId><artifactId>kassay-plugin-api</artifactId><version>0.11.0</version><scope>provided</scope>
    </dependency>
    <dependency><!-- The helper has its own Gson, so your project may have any version, or none. -->
      <groupId>com.google.code.gson</groupId><artifactId>gson</artifactId><version>2.8.9</version><scope>test</scope>
    </dependency>
    <dependency>
      <groupId>kassay</groupId><artifactId>fakebroker-junit</artifactId><version>0.11.0</version><scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.junit.jupiter</groupId><artifactId>junit-jupiter</artifactId><version>5.10.2</version><scope>test</scope>
    </dependency>
  </dependencies>
  <build>
    <finalName>plugins</finalName>
    <plugins>
      <plugin>
        <artifactId>maven-compiler-plugin</artifactId><version>3.13.0</version>
        <configuration><proc>none</proc></configuration>
      </plugin>
      <plugin><artifactId>maven-surefire-plugin</artifactId><version>3.2.5</version></plugin>
    </plugins>
  </build>
</project>
