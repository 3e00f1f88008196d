<?xml version="1.0"?>
<!DOCTYPE module PUBLIC "-//Checkstyle//DTD Checkstyle Configuration 1.3//EN" "https://checkstyle.org/dtds/configuration_1_3.dtd">
<!-- Rules that the formatter and Error Prone do not cover. Formatting is left to google-java-format. -->
<module name="Checker">
  <property name="charset" value="UTF-8"/>
  <module name="FileLength">
    <property name="max" value="600"/>
  </module>
  <module name="FileTabCharacter"/>
  <module name="RegexpSingleline">
    <property name="format" value="\b(TODO|FIXME|XXX)\b"/>
    <property name="message" value="Do it now, or file it as an issue."/>
  </module>
  <module name="RegexpSingleline">
    <property name="id" value="unsafe"/>
    <property name="format" value="sun\.misc\.Unsafe"/>
    <property name="message" value="Reach memory through Memory, or through java.lang.foreign."/>
  </module>
  <module name="SuppressionSingleFilter">
    <property name="id" value="unsafe"/>
    <property name="files" value="memory[\\/]Memory\.java$"/>
  </module>
  <module name="RegexpSingleline">
    <property name="format" value="(class|interface|record|enum) \w*(Manager|Util|Utils|Helper)\b"/>
    <property name="message" value="Name it by what it does."/>
  </module>
  <module name="TreeWalker">
    <module name="UnusedImports"/>
    <module name="AvoidStarImport"/>
    <module name="RedundantImport"/>
    <module name="MethodLength">
      <property name="max" value="90"/>
      <property name="countEmpty" value="false"/>
    </module>
    <module name="MissingJavadocType">
      <property name="scope" value="public"/>
    </module>
    <module name="OuterTypeFilename"/>
    <module name="EqualsHashCode"/>
    <module name="IllegalInstantiation">
      <property name="classes" value="java.util.Random"/>
    </module>
  </module>
</module>
